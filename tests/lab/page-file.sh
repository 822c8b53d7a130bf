#!/bin/bash
# The file of "vrms status --html" in Chromium: verdicts, names, keys, sizes and colours.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/page/apart.sh
. "$(dirname "$0")/../page/apart.sh"
python3 -B "$(dirname "$0")/../page/file.py"
