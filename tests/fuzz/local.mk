# SPDX-License-Identifier: GPL-2.0-or-later
#
# Bytes of strangers, ten seconds for each target where clang is there.

TESTS      += tests/fuzz/run.sh
EXTRA_DIST += tests/fuzz/run.sh tests/fuzz/one_file.c tests/fuzz/one_file.h tests/fuzz/fuzz_document.c tests/fuzz/fuzz_domain.c \
	tests/fuzz/fuzz_index.c tests/fuzz/fuzz_libvirt.c tests/fuzz/fuzz_pack.c tests/fuzz/fuzz_s3.c \
	tests/fuzz/fuzz_plan.c tests/fuzz/fuzz_description.c tests/fuzz/fuzz_image.c tests/fuzz/fuzz_manifest.c tests/fuzz/targets.mk

clean-local: clean-fuzz
.PHONY: clean-fuzz
clean-fuzz:
	rm -rf $(addprefix tests/fuzz/,objects seeds found none *.log fuzz_document fuzz_domain fuzz_index fuzz_libvirt fuzz_pack fuzz_s3 \
		fuzz_plan fuzz_image fuzz_manifest fuzz_ovf fuzz_proxmox fuzz_vmx)
tests/fuzz/run.log: tests/cli/import_lib.sh
