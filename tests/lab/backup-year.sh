#!/bin/bash
# Every point that the policy promises outlasts a year of a site's backups, prunes and restores.  tests/model/year.py has
# the facts and the options, to which the arguments are passed on.
# SPDX-License-Identifier: GPL-2.0-or-later
model=$(dirname "$(realpath "$0")")/../model
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

needs python3 python3
build_clock_step
PATH=$VRMS_LAB_STAGE/usr/bin:/usr/bin # Each command would otherwise ask cibadmin, which triples the time.
VRMS_MODEL_CLOCK=$work/clock_step.so TMPDIR=$work python3 -B "$model/year.py" "$@"
