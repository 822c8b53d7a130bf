#!/bin/bash
# remote-all.sh - all cases of remote.sh, with twelve remote hosts.
# SPDX-License-Identifier: GPL-2.0-or-later
VRMS_REMOTES=${VRMS_REMOTES:-12} exec "$(dirname "$0")/remote.sh"
