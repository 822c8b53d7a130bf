#!/bin/bash
# status.sh with three guests that spin, which would take the processors from tests beside it.
# SPDX-License-Identifier: GPL-2.0-or-later
WITH_BUSY_GUESTS=yes exec "$(dirname "$0")/status.sh"
