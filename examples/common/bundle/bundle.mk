# SPDX-License-Identifier: MIT
# Uploads and artifacts are optional. The programs load libarchive and expat at run time, so they need only the headers here.

bundles := $(if $(filter no,$(WITH_FILES))$(strip $(call missing,libarchive)),,$(gnutls))
s3 := $(if $(filter no,$(WITH_FILES))$(strip $(call missing,libcurl expat)),,$(if $(gnutls),libcurl))
left_out_dtssd += $(if $(s3),,examples/dtssd/files/s3_profile.c examples/dtssd/files/s3_xml.c)
left_out_common := $(addprefix examples/common/bundle/,$(if $(bundles),absent.c,libarchive.c receive.c scan.c send.c))
ifneq ($(strip $(call missing,libcurl)),)
left_out_common := $(filter-out %/digest.c %/manifest.c %/pattern.c,$(wildcard examples/common/bundle/*.c))
endif

files_stamp := $(BUILD)/files.$(if $(bundles),yes,no)-$(if $(s3),yes,no)
$(call objects,examples/common/bundle/manifest.c examples/dtssd/files/storage_s3.c): $(files_stamp)
$(BUILD)/examples/common/bundle/%.o: examples_cflags += $(call package_cflags,libarchive)
$(BUILD)/examples/dtssd/files/storage_s3.o: examples_cflags += $(if $(s3),,-DWITHOUT_S3)
$(BUILD)/examples/dtssd/files/s3_xml.o: examples_cflags += $(call package_cflags,expat)
$(files_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/files.* && touch $@
