#!/bin/bash
# site.sh with its longer cases: ten rounds, NUT, "site on", and hosts that are dead or stay away.
# SPDX-License-Identifier: GPL-2.0-or-later
WITH_ALL_CASES=yes exec "$(dirname "$0")/site.sh"
