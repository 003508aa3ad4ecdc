# SPDX-License-Identifier: MIT
# gRPC in dtssd, which is optional. The .proto files become C code, and a descriptor set for server reflection.

# protobuf-c 1.5 deprecates protoc-c in favour of protoc with a plugin. Another protoc in PATH may not match the plugin.
protoc_plugin := $(shell command -v protoc-gen-c)
PROTOC_C ?= $(or $(and $(protoc_plugin),$(wildcard $(dir $(protoc_plugin))protoc)),protoc-c)
# Only timestamp.proto is needed from libprotobuf-dev.
proto_system := $(shell $(PKG_CONFIG) --variable=includedir protobuf 2>/dev/null)
missing_grpc := $(strip $(if $(call missing,libnghttp2),libnghttp2-dev) $(if $(call missing,libprotobuf-c),libprotobuf-c-dev) \
	$(if $(shell command -v $(PROTOC_C)),,protobuf-c-compiler) \
	$(if $(wildcard $(proto_system)/google/protobuf/timestamp.proto),,libprotobuf-dev))
grpc := $(if $(filter no,$(WITH_GRPC))$(missing_grpc),,libnghttp2 libprotobuf-c)
# Only compressed requests need zlib.
zlib := $(if $(grpc),$(if $(filter no,$(WITH_ZLIB))$(strip $(call missing,zlib)),,zlib))
grpc := $(strip $(grpc) $(zlib))

grpc_absent := examples/dtssd/grpc/absent.c
grpc_sources := $(filter-out $(grpc_absent),$(wildcard examples/dtssd/grpc/*.c examples/dtssd/rpc/*.c))
left_out_dtssd := $(if $(grpc),$(grpc_absent),$(grpc_sources))

proto_source := examples/dtssd/proto
proto_build := $(BUILD)/proto
proto_sources := $(call under,$(proto_source),*.proto)
proto_names := $(proto_sources:$(proto_source)/%=%) google/protobuf/timestamp.proto
proto_objects := $(proto_names:%.proto=$(proto_build)/%.pb-c.o) $(proto_build)/files.o
proto_alpha := grpc/reflection/v1alpha/reflection.proto
protoc = $(PROTOC_C) -I$(proto_source) -I$(proto_build) -I$(proto_system)
grpc_cflags := $(if $(grpc),-DWITH_GRPC -isystem $(proto_build)) $(if $(zlib),-DWITH_ZLIB)
# For make install, as SOURCE:DESTINATION.
grpc_manifest := $(if $(grpc),$(foreach p,$(filter dtss/% titan.proto,$(proto_names)),\
	$(proto_source)/$(p):include/dtss/$(p:dtss/%=%)))

# One run of the compiler generates all files, and all.desc stands for them.
$(proto_build)/all.desc: $(proto_sources) examples/dtssd/grpc/grpc.mk
	$(call say,PROTOC $(proto_source))
	@mkdir -p $(dir $(proto_build)/$(proto_alpha))
	@sed 's/^package grpc.reflection.v1;/package grpc.reflection.v1alpha;/' \
		$(proto_source)/grpc/reflection/v1/reflection.proto >$(proto_build)/$(proto_alpha)
	$(quiet)$(protoc) --c_out=$(proto_build) --include_imports --descriptor_set_out=$@ $(proto_names) $(proto_alpha)

$(proto_build)/files.o: $(proto_build)/all.desc
	@{ echo '#include "dtssd/grpc/proto.h"'; echo 'const uint8_t proto_files[] = {'; od -An -v -tu1 $< | sed 's/[0-9][0-9]*/&,/g'; \
		echo '};'; echo 'const size_t proto_files_len = sizeof proto_files;'; } >$(@:.o=.c)
	$(quiet)$(CC) $(C11) $(CFLAGS) $(HARDEN) -fPIE -Iinclude -Iexamples $(call package_cflags,$(grpc)) -c $(@:.o=.c) -o $@
$(proto_build)/%.pb-c.o: $(proto_build)/all.desc
	$(call say,CC $(@:.o=.c))
	$(quiet)$(CC) $(CFLAGS) $(HARDEN) -fPIE -I$(proto_build) $(call package_cflags,$(grpc)) -c $(@:.o=.c) -o $@

# These objects are compiled again when gRPC is turned on or off. Only C files may test WITH_GRPC, not headers.
grpc_stamp := $(BUILD)/grpc.$(if $(grpc),yes,no)
grpc_objects := $(call objects,$(sort $(grpc_absent) $(grpc_sources) \
	$(shell grep -rl --include='*.c' -e WITH_GRPC -e 'pb-c[.]h' examples $(wildcard tests))))
$(grpc_objects): examples_cflags += $(grpc_cflags)
$(grpc_objects): $(grpc_stamp) $(if $(grpc),$(proto_build)/all.desc)
$(grpc_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/grpc.* && touch $@
zlib_stamp := $(BUILD)/zlib.$(if $(zlib),yes,no)
$(call objects,examples/dtssd/grpc/gzip.c): $(zlib_stamp)
$(zlib_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/zlib.* && touch $@
$(BUILD)/dtssd.a: $(if $(grpc),$(proto_objects))
