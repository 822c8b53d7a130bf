/* prefork.h - keeps a process of "vrms answer" ready for vrmsd's next request.
 *
 * Loading the seventy libraries of vrms takes longer than most answers, and a command may send a
 * dozen requests in turn.  So vrmsd starts the program once as a server, which forks one worker in
 * advance.  The worker offers vrmsd a socket of its own, gets one request through it, and goes on
 * like a program that has just been started.  When no worker is ready, vrmsd starts the program.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_PREFORK_H
#define VRMS_QUORUM_API_PREFORK_H

#include <stdint.h>
#include <sys/types.h>

/* The server has this argument in place of a question, and no question is longer. */
#define VRMS_PREFORK_ARGUMENT "waiting-for-vrmsd"

/* vrmsd's side, which begins zeroed. */
struct vrms_prefork {
	pid_t server; /* is 0 if none runs */
	int fd;
	uint64_t version; /* identifies the files that the server has loaded */
};

/* Hands a request to the worker, and never waits.  `program` and `command` are the first words of
 * the server, which is started if none runs and replaced after an upgrade.
 *
 * The worker leads a process group, but is not the caller's child.  If a signal ends it, the server
 * kills the rest of that group.  Returns its pid, or a negative errno if no worker has the request.
 */
pid_t vrms_prefork_run(struct vrms_prefork *prefork, const char *program, const char *command,
		       const char *question, const char *input, int output_fd, int *ret_pidfd);

/* Ends the server.  The workers that have a request go on. */
void vrms_prefork_stop(struct vrms_prefork *prefork);

/* Runs the server, and returns only in a worker that has a request.  Its standard input and output
 * are then those of the request, and the question has replaced VRMS_PREFORK_ARGUMENT in `argument`,
 * where ps(1) shows it. */
void vrms_prefork_serve(char *argument);

#endif
