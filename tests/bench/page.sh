#!/bin/bash
# The page in Chromium at 3 hosts, and at 40 hosts with 1,000 VMs; with --many-hosts, at 250 remote hosts.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
command -v chromium >/dev/null || { echo "not measured: no chromium" >&2; exit 0; }
# shellcheck source=tests/page/apart.sh
. "$(dirname "$0")/../page/apart.sh"
python3 -B "$(dirname "$0")/../page/bench.py" "$@"
