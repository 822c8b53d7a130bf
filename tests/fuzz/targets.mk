# SPDX-License-Identifier: GPL-2.0-or-later
#
# Read by run.sh, not by automake: the targets need clang, whatever compiles the rest.

out   = tests/fuzz/objects
parts = $(addprefix common/,array clock error file hex parse random utf8) hypervisor/libvirt_rpc tests/fuzz/one_file \
	$(addprefix backup/repository/,async_call coder crypto document format index_segment pack_read pack_window \
		pack_write point point_name repository_config store)

readers = $(addprefix tests/fuzz/fuzz_,ovf proxmox vmx)
compile = clang -gline-tables-only -O1 -std=gnu11 -D_GNU_SOURCE -fsanitize=fuzzer-no-link,address,undefined \
	-fno-sanitize-recover=undefined -I$(src) -I. $(shell pkg-config --cflags libxml-2.0) -MMD -MP

all: $(addprefix tests/fuzz/fuzz_,document domain image index libvirt manifest pack s3 plan) $(readers)

$(readers) tests/fuzz/fuzz_image tests/fuzz/fuzz_manifest: $(patsubst %,$(out)/%.o,$(addprefix common/,alloc text xml xml_read) \
	$(addprefix cli/import/,description image ovf pairs proxmox vmx))

$(readers:%=$(out)/%.o): $(out)/tests/fuzz/fuzz_%.o: $(src)/tests/fuzz/fuzz_description.c
	mkdir -p $(@D)
	$(compile) -DREADER=vrms_import_read_$* -c $< -o $@

tests/fuzz/fuzz_plan: $(patsubst %,$(out)/%.o,backup/site/plan common/alloc common/ini)
tests/fuzz/fuzz_domain: $(patsubst %,$(out)/%.o,$(addprefix common/,alloc device text xml xml_read) \
	cli/domain/hardware cli/domain/xml_edit cli/import/description cli/import/libvirt_xml \
	$(addprefix hypervisor/,domain_drive domain_xml image_header inventory inventory_elements inventory_storage))

tests/fuzz/fuzz_s3: $(patsubst %,$(out)/%.o,backup/remote/s3_text backup/remote/state common/xml_read)

tests/fuzz/fuzz_%: $(out)/tests/fuzz/fuzz_%.o $(parts:%=$(out)/%.o)
	clang -fsanitize=fuzzer,address,undefined $^ -o $@ -ljansson -lcrypto -lzstd -lxxhash -lxml2

$(out)/%.o: $(src)/%.c
	mkdir -p $(@D)
	$(compile) -c $< -o $@

.SUFFIXES:
.SECONDARY:
-include $(wildcard $(out)/*/*.d $(out)/*/*/*.d)
