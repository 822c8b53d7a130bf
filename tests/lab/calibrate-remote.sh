#!/bin/bash
# calibrate-remote.sh - the simulator and a real cluster agree about the failures of remote hosts.
# SPDX-License-Identifier: GPL-2.0-or-later
VRMS_CALIBRATE_SCENARIO=lab-remote.sim exec "$(dirname "$0")/calibrate.sh"
