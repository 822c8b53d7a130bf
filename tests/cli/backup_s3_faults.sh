#!/bin/sh
# Whichever answer of a bucket is wrong or refused, a copy deletes nothing that is kept and lets no lock run out.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "python3 qemu-img" "python3 qemu-utils"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export VRMS_BACKUP="${VRMS_BACKUP:-$PWD/vrms-backup}" TMPDIR="$work" no_proxy='*' NO_PROXY='*'
PYTHONPATH="${srcdir:-.}/tests/fakes" python3 -B "${srcdir:-.}/tests/cli/backup_s3_faults.py" -v "$@"
