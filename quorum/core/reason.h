/* reason.h - why a decision was taken: one table for the log, the journal, the tests and the
 * manual.
 *
 * Pure.  The cores name a reason; its text is the operator's sentence.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_REASON_H
#define VRMS_QUORUM_CORE_REASON_H

/* Their numbers go over the ring (quorum/corosync/message.h): new ones come last.
 * X(NAME, "text"): the text completes "token 300 ms: ..." or "vm1 failed: ...". */
#define VRMS_REASONS(X)                                                                            \
	X(NONE, "no reason")                                                                       \
	/* tuner: what one node needs */                                                           \
	X(TUNER_OFF, "tuning is switched off")                                                     \
	X(TUNER_WARMING_UP, "too little has been measured yet")                                    \
	X(TUNER_STALE, "a measurement has stopped")                                                \
	X(TUNER_BUDGET, "the shortest token within the false-alarm budget")                        \
	X(TUNER_RECENT_STALL, "a recent stall came near the token")                                \
	X(TUNER_LOAD_ANNOUNCED, "load has been announced")                                         \
	X(TUNER_KNOCK, "the ring was given up and formed again: a host may be joining")            \
	X(TUNER_DISTURBED, "the ring broke and formed again without a loss")                       \
	X(TUNER_FALSE_LOSS, "a living host was declared lost")                                     \
	X(TUNER_FLOOR, "measurements allow less than the floor")                                   \
	X(TUNER_LINKS,                                                                             \
	  "the token has to outlast knet's ping time-out, or a dead link gets its host fenced")    \
	X(TUNER_CONFIGURED, "measurements need the configured value or more")                      \
	/* agreement: what the cluster does */                                                     \
	X(AGREE_UNCOVERED, "a member runs no vrmsd")                                               \
	X(AGREE_UNREPORTED, "a member has not reported yet which token it needs")                  \
	X(AGREE_NO_QUORUM, "the partition has no quorum")                                          \
	X(AGREE_DETACHED, "the cluster cannot be reached")                                         \
	X(AGREE_LEAVING, "vrmsd is stopping")                                                      \
	/* membership */                                                                           \
	X(MEMBER_JOINED, "joined the membership")                                                  \
	X(MEMBER_LOST, "left the membership unexpectedly")                                         \
	X(MEMBER_LEFT, "left the membership in an orderly way")                                    \
	X(MEMBER_BACK_SAME_BOOT, "came back without a reboot")                                     \
	X(MEMBER_BACK_NEW_BOOT, "came back after a restart")                                       \
	X(MEMBER_FENCED, "was fenced")                                                             \
	X(QUORUM_GAINED, "the partition has quorum")                                               \
	X(QUORUM_LOST, "the partition has lost quorum")                                            \
	X(RING_REFORMED, "the ring formed again with the same members")                            \
	X(RING_BROKE, "the token had been lost, though no member was")                             \
	/* verdict */                                                                              \
	X(VERDICT_SILENT, "the heartbeat is silent")                                               \
	X(VERDICT_REBOOTED, "the target has rebooted since the fence was requested")               \
	X(VERDICT_RETURNED, "the target is a member, and the scheduler would not fence it")        \
	X(VERDICT_MEMBER, "the target is a member: the fence has another cause than silence")      \
	X(VERDICT_GRACE_OVER, "the heartbeat is fresh but the target did not return in time")      \
	X(VERDICT_UNREADABLE, "the heartbeat area cannot be read")                                 \
	X(VERDICT_NO_SLOT, "the target has no slot in the heartbeat area")                         \
	/* virtual machines */                                                                     \
	X(VM_DIED, "its QEMU process ended")                                                       \
	X(VM_STOPPED_FAILED, "the hypervisor says that it failed")                                 \
	X(VM_STOPPED_CRASHED, "it crashed")                                                        \
	X(VM_STOPPED_DESTROYED, "it was destroyed")                                                \
	X(VM_STOPPED_SHUTDOWN, "it shut itself down")                                              \
	X(VM_IO_ERROR, "it is paused by an I/O error")                                             \
	X(VM_IO_NO_SPACE, "it is paused because its storage is full")                              \
	X(VM_WATCHDOG, "its watchdog fired")                                                       \
	X(VM_PANICKED, "its kernel panicked")                                                      \
	X(VM_MEMORY_FAILURE, "it was hit by a memory failure")                                     \
	X(VM_POSTCOPY_FAILED, "its post-copy migration failed")                                    \
	X(VM_FOUND_GONE, "it was gone when the hypervisor could be asked again")                   \
	X(VM_RUNNING, "it runs")                                                                   \
	X(VM_CONFIRMED, "the hypervisor confirms the failure")                                     \
	X(VM_BUSY, "the cluster is stopping, starting or moving it")                               \
	X(VM_NOT_MANAGED, "Pacemaker does not expect it on this host")                             \
	X(VM_FLAPPING, "it has failed too often in too short a time: left to the monitor")         \
	X(VM_REPORT_FAILED, "Pacemaker could not be told; trying again")                           \
	X(VM_REPORT_LATE, "Pacemaker has been told after all")                                     \
	/* patience: why the token stays as configured */                                          \
	X(PATIENCE_BEATS,                                                                          \
	  "this host writes no heartbeats to the SAN: if it is cut off, it looks dead")            \
	X(PATIENCE_CIB, "Pacemaker's fencing settings are not known yet")                          \
	X(PATIENCE_VERDICT, "not every fencing level of this host begins with a second opinion")   \
	X(PATIENCE_GRACE, "the second opinion gives a living host less time than the configured "  \
			  "token would")                                                           \
	X(PATIENCE_TIMEOUT, "Pacemaker would cut the second opinion short")                        \
	X(PATIENCE_POLICY,                                                                         \
	  "no-quorum-policy is not freeze: a host that loses quorum stops its VMs")                \
	/* more of the tuner's */                                                                  \
	X(TUNER_PAUSE, "the token has to be longer than a host's pauses")                          \
	X(TUNER_LINES, "a line of corosync.conf asks for it")                                      \
	X(TUNER_RELOAD, "Corosync is reloading its configuration")                                 \
	X(AGREE_OBSERVED, "every host with vrmsd only observes")                                   \
	/* two hosts */                                                                            \
	X(DUEL_WON, "this host has claimed the fence on the SAN, and the target has not")          \
	X(DUEL_LOST, "the target has fenced this host")                                            \
	X(DUEL_RETURNED, "the target is a member again")                                           \
	X(DUEL_MUTE, "vrmsd writes no claim here, and the target has had its time to fence")       \
	X(DUEL_BLIND,                                                                              \
	  "the heartbeat area cannot be read, and the target has had its time to fence")           \
	X(DUEL_NO_DISKS, "this host reaches neither the heartbeat area nor the disks of any VM")   \
	/* hosts that are cut off but live */                                                      \
	X(PATIENCE_WATCHDOG, "stonith-watchdog-timeout leaves no room for tokens that differ")     \
	X(VM_SHUT_OUT, "it was ended here because the storage has shut this host out")             \
	/* more of the verdict's */                                                                \
	X(VERDICT_NO_QUORUM, "this host has lost its quorum")                                      \
	X(VERDICT_OTHER_CLIENT, "this host has no quorum, but the request may be an admin's")      \
	X(VERDICT_OWN_FENCE,                                                                       \
	  "this host is fencing itself, and the fencer would skip the real device")                \
	X(VERDICT_REMOTE, "the target is a remote host, and waiting cannot spare it")              \
	X(VERDICT_REMOTE_OUTDATED,                                                                 \
	  "the target is a remote host that the scheduler would not fence")                        \
	/* remote hosts: the text follows the host's name */                                       \
	X(REMOTE_OFFLINE, "is offline and runs nothing")                                           \
	X(REMOTE_UNWATCHED,                                                                        \
	  "is left to Pacemaker's monitor until its heartbeat and its port work")                  \
	X(REMOTE_UNREACHABLE, "is left to Pacemaker's monitor, because its port does not answer")  \
	X(REMOTE_WATCHED, "writes its heartbeat and is watched")                                   \
	X(REMOTE_ANSWERS, "writes no heartbeat, but answers on the network and is not fenced")     \
	X(REMOTE_NO_QUORUM, "writes no heartbeat; a host without quorum asks for no fence")        \
	X(REMOTE_NOT_DC, "writes no heartbeat; only the DC may ask for its fence")                 \
	X(REMOTE_NO_FENCING, "writes no heartbeat; stonith-enabled or ask_fencer is off")          \
	X(REMOTE_EXEMPT, "writes no heartbeat; it is in maintenance, is stopping, has an action "  \
			 "under way or is not monitored, so vrmsd asks for no fence")              \
	X(REMOTE_WATCHDOG, "writes no heartbeat; its fence may rely on its watchdog, so it is "    \
			   "left to Pacemaker's monitor")                                          \
	X(REMOTE_OTHER_FENCE, "writes no heartbeat, and an admin's fence of it is under way")      \
	X(REMOTE_TOO_MANY, "writes no heartbeat; with so many silent hosts something else is "     \
			   "broken, and vrmsd asks for no fence")                                  \
	X(REMOTE_OWN_NETWORK, "is silent, but the DC reaches no other remote host either, and "    \
			      "asks for no fence")                                                 \
	X(REMOTE_TRIAL, "is silent on the storage and the network; after the trial, vrmsd would "  \
			"ask for its fence")                                                       \
	X(REMOTE_ASKED, "is silent on the storage and the network, so vrmsd asks for its fence")   \
	X(REMOTE_REFUSED, "is silent on the storage and the network, but its fence has failed")    \
	X(REMOTE_FENCED, "is confirmed as fenced by Pacemaker")                                    \
	X(REMOTE_REBOOTED, "is up again, so Pacemaker is asked to connect to it")                  \
	X(PATIENCE_CONNECTIONS,                                                                    \
	  "a false loss of a host would cost the remote hosts whose connections it holds")         \
	/* VMs that Pacemaker recovers */                                                          \
	X(VM_MONITOR_FAILED, "Pacemaker stopped it because its monitor had failed")                \
	X(VM_MIGRATION_FAILED, "Pacemaker stopped it after a failed or unfinished migration")      \
	/* remote hosts that live */                                                               \
	X(VERDICT_REMOTE_ANSWERS, "the target is a remote host that answers on the network again") \
	X(VERDICT_RECONNECTED, "the target lives, and Pacemaker connects to it again")             \
	X(VERDICT_NETWORK, "the target writes its heartbeat, and so many remote hosts are lost "   \
			   "that the network must be broken")                                      \
	X(REMOTE_RESTARTED, "has booted again without a shutdown or a fence")                      \
	X(PATIENCE_SWITCHES,                                                                       \
	  "storage and network share their switches: a host that is cut off looks dead")           \
	X(PATIENCE_DEVICE, "with a quorum device, a short token can keep a host from rejoining")   \
	X(VM_REBOOTED, "the guest has failed, and reboots without Pacemaker")

#define VRMS_REASON_ENUM(name, text) VRMS_REASON_##name,
enum vrms_reason { VRMS_REASONS(VRMS_REASON_ENUM) VRMS_REASON_COUNT };
#undef VRMS_REASON_ENUM

/* "QUORUM_LOST": for journals and tests; "UNKNOWN" outside the table. */
const char *vrms_reason_name(enum vrms_reason reason);

/* "the partition has lost quorum": for people; "unknown reason" outside the table. */
const char *vrms_reason_text(enum vrms_reason reason);

#endif
