#!/bin/bash
# chaos.sh with its longer cases: each rule about fences and notifications is broken on purpose.
# SPDX-License-Identifier: GPL-2.0-or-later
WITH_ALL_CASES=yes VRMS_CHAOS="--rounds 0" exec "$(dirname "$0")/chaos.sh"
