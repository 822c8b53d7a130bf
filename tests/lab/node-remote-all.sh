#!/bin/bash
# node-remote-all.sh - node-remote.sh with its longer cases: the doctor, and the replacement and removal of a remote host.
# SPDX-License-Identifier: GPL-2.0-or-later
WITH_ALL_CASES=yes exec "$(dirname "$0")/node-remote.sh"
