# The packages for EL 9, with the repositories CRB, HighAvailability and EPEL: rpmbuild -tb vrms-*.tar.xz
# They were never built or run there.  tests/packages/rpm.sh checks the lists of files.
# SPDX-License-Identifier: GPL-2.0-or-later
Name:           vrms
Version:        0.5.0
Release:        1%{?dist}
Summary:        Virtual machines on Pacemaker clusters
License:        GPL-2.0-or-later
Source0:        vrms-%{version}.tar.xz

BuildRequires:  gcc make systemd-rpm-macros /usr/bin/lowdown /usr/bin/mandoc /usr/bin/xmllint
BuildRequires:  pkgconfig(gnutls) pkgconfig(jansson) pkgconfig(libarchive) pkgconfig(libcfg)
BuildRequires:  pkgconfig(libcmap) pkgconfig(libcorosync_common) pkgconfig(libcpg) pkgconfig(libcrypto)
BuildRequires:  pkgconfig(libcurl) pkgconfig(libiscsi) pkgconfig(libnbd) pkgconfig(libqb) pkgconfig(libquorum)
BuildRequires:  pkgconfig(libvirt) pkgconfig(libvirt-qemu) pkgconfig(libxml-2.0) pkgconfig(libxxhash) pkgconfig(fuse3)
BuildRequires:  pkgconfig(libzstd) pkgconfig(nbdkit) pkgconfig(ncursesw) pkgconfig(pacemaker-cib)
BuildRequires:  pkgconfig(pacemaker-fencing) pkgconfig(zlib)
Recommends:     fence-agents-ipmilan fence-agents-redfish libvirt-client openssh-clients pacemaker-cli qemu-img
Recommends:     vrms-agents vrms-sim vrmsd
Conflicts:      vrms-agents < %{version}-%{release}, vrms-agents > %{version}-%{release}

%description
VRMS keeps virtual machines running on hosts with shared storage. The command
vrms manages the VMs, plans their fail-over and checks the cluster's health.

%package agents
Summary:        Resource agents and fence agents of VRMS
Requires:       (pacemaker or pacemaker-remote)
Recommends:     libvirt-daemon-kvm

%description agents
Resource agents for VMs, LUNs, DRBD and the health of hosts, and fence agents
for SCSI reservations and libvirt.

%package -n vrmsd
Summary:        Daemon of VRMS
Requires:       (corosync or pacemaker-remote) pacemaker-cli procps-ng
Requires:       vrms = %{version}-%{release}, vrms-agents = %{version}-%{release}
Requires(preun): vrms-agents

%description -n vrmsd
The daemon notices failed hosts and VMs quickly, and fence_vrms_verdict gives
a second opinion before a fence.

%package backup
Summary:        Backups of virtual machines
Requires:       nbdkit qemu-img

%description backup
Incremental backups into a deduplicating repository, restores and schedules.

%package sim
Summary:        Simulator of VRMS

%description sim
The simulator replays failures through the decision code of the daemon.

%package -n cockpit-vrms
Summary:        Page of VRMS for Cockpit
BuildArch:      noarch
Requires:       cockpit-bridge >= 287, /usr/bin/script, vrms >= %{version}

%description -n cockpit-vrms
The page shows the cluster's health, and starts, stops and migrates VMs.

%prep
%autosetup

%build
%configure --disable-werror
%make_build

%install
%make_install systemdsystemunitdir=%{_unitdir} zshcompletiondir=%{_datadir}/zsh/site-functions
install -m 755 packaging/check-removal.sh %{buildroot}%{_libexecdir}/vrms/check-removal
install -m 644 NEWS README.md %{buildroot}%{_docdir}/vrms
install -m 644 %{buildroot}%{_docdir}/vrms/examples/vrmsd.conf.example %{buildroot}%{_sysconfdir}/vrms/vrmsd.conf
# EL has no AppArmor, and the lab needs Debian's programs.
rm -r %{buildroot}%{_sysconfdir}/apparmor.d %{buildroot}%{_libexecdir}/vrms/apparmor-rules
find %{buildroot} -name '*vrms[-_]lab*' ! -name '*.html' -delete

# No unit is enabled before "vrms setup".
%preun
%systemd_preun vrms-metrics.timer vrms-metrics.service

%preun agents
[ "$1" != 0 ] || %{_libexecdir}/vrms/check-removal vrms-agents

%preun -n vrmsd
[ "$1" != 0 ] || %{_libexecdir}/vrms/check-removal vrmsd || exit
%systemd_preun vrmsd.service

%postun -n vrmsd
%systemd_postun_with_restart vrmsd.service

%preun backup
%systemd_preun vrms-backup.timer vrms-backup.service

%files
%license COPYING
%dir %{_sysconfdir}/vrms
%{_bindir}/vrms
%{_datadir}/bash-completion/completions/vrms
%{_datadir}/zsh/site-functions/_vrms
%{_docdir}/vrms
%{_mandir}/man5/vrms_state.5*
%{_mandir}/man7/vrms_failures.7*
%{_mandir}/man7/vrms_records.7*
%{_mandir}/man8/vrms.8*
%{_mandir}/man[78]/vrms-*
%exclude %{_mandir}/man8/vrms-backup*
%{_unitdir}/pacemaker.service.wants
%{_unitdir}/vrms-metrics.*
%{_unitdir}/vrms-site.service

%files agents
%license COPYING
%{_libexecdir}/vrms
%exclude %{_libexecdir}/vrms/nbdkit-*
%exclude %{_libexecdir}/vrms/vm-watch
%{_mandir}/man7/ocf_vrms_*
%{_mandir}/man7/vrms_luns.7*
%{_mandir}/man7/vrms_storage.7*
%{_mandir}/man8/fence_vrms_libvirt.8*
%{_mandir}/man8/fence_vrms_scsi.8*
%{_prefix}/lib/ocf/resource.d/vrms
%{_sbindir}/fence_vrms_libvirt
%{_sbindir}/fence_vrms_scsi
%{_unitdir}/resource-agents-deps.target.d
%{_unitdir}/pacemaker.service.d
%{_unitdir}/pacemaker_remote.service.d
%{_prefix}/lib/sysctl.d/10-vrms-aio.conf

%files -n vrmsd
%config(noreplace) %{_sysconfdir}/vrms/vrmsd.conf
%{_libexecdir}/vrms/vm-watch
%{_mandir}/man5/vrms_beat_area.5*
%{_mandir}/man8/fence_vrms_verdict.8*
%{_mandir}/man?/vrmsd.*
%{_sbindir}/fence_vrms_verdict
%{_sbindir}/vrmsd
%{_unitdir}/vrmsd.service

%files backup
%license COPYING
%dir %{_libexecdir}/vrms
%dir %{_sysconfdir}/vrms
%{_bindir}/vrms-backup
%{_datadir}/bash-completion/completions/vrms-backup
%{_libexecdir}/vrms/nbdkit-*
%{_mandir}/man?/vrms?backup*
%{_unitdir}/vrms-backup.*

%files sim
%license COPYING
%{_bindir}/vrms-sim
%{_datadir}/bash-completion/completions/vrms-sim
%{_datadir}/vrms-sim
%{_mandir}/man?/vrms-sim*

%files -n cockpit-vrms
%{_datadir}/cockpit/vrms
