#!/bin/bash
# import-guest-all.sh - imported Linux guests from a .vmx, an OVA and Proxmox, each with a fail-over,
# and the change to virtio: the longer cases of import-guest.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
ALL_GUESTS=yes exec "$(dirname "$0")/import-guest.sh"
