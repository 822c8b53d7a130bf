#!/bin/bash
# remote-host.sh with its longer cases: volumes, backups, the start order and the loss of a ring host.
# SPDX-License-Identifier: GPL-2.0-or-later
WITH_ALL_CASES=yes exec "$(dirname "$0")/remote-host.sh"
