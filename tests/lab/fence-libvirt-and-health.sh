#!/bin/bash
# fence-libvirt.sh and health.sh need the same kind of cluster, so they share one.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

run_on_one_cluster fence-libvirt health
