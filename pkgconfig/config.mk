# SPDX-License-Identifier: MIT
# Variables that users can set, compiler flags, and functions that the other makefiles share.

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
DATADIR ?= $(PREFIX)/share
MANDIR ?= $(DATADIR)/man
DESTDIR ?=
STAGE ?= $(BUILD)/stage
CC ?= cc
PKG_CONFIG ?= pkg-config

.DELETE_ON_ERROR:
.SUFFIXES:
MAKEFLAGS += -r

version := $(shell sed -n 's/^\#define DTSS_VERSION "\(.*\)"/\1/p' include/dtss/version.h)
soversion := $(shell sed -n 's/^\#define DTSS_SOVERSION //p' lib/base/soversion.h)

# taken FLAGS: the flags that the compiler accepts. They are probed together first, which saves time.
# The output is a temporary file, because zig cc would replace /dev/null instead of writing to it.
takes = $(shell out=$$(mktemp) && { $(CC) -Werror $(1) -x c -c /dev/null -o $$out 2>/dev/null && echo yes; rm -f $$out; })
taken = $(if $(call takes,$(1)),$(1),$(foreach f,$(1),$(if $(call takes,$(f)),$(f))))

# Not empty if the compiler builds for that system, which need not be the one that it runs on.
machine := $(shell $(CC) -dumpmachine 2>/dev/null)
macos := $(findstring -darwin,$(machine))$(findstring -macos,$(machine))
freebsd := $(findstring -freebsd,$(machine))

# A portable build avoids the interfaces that only Linux has, and leaves out the parts that need them. macOS always gets one.
$(if $(filter-out yes no,$(PORTABLE)),$(error PORTABLE=$(PORTABLE): expected yes or no))
$(if $(and $(macos),$(filter no,$(PORTABLE))),$(error PORTABLE=no needs Linux))
portable := $(if $(macos),yes,$(filter yes,$(PORTABLE)))
all_backends := $(backends)
ifdef portable
backends := sqlite
override WITH_GRPC := no
endif

# Warnings are errors only in CI, so that a newer compiler does not break the build for users.
WERROR ?= $(if $(CI),-Werror)
WARN := -Wall -Wextra $(WERROR) -Wshadow -Wstrict-prototypes -Wmissing-prototypes
HARDEN := -fno-delete-null-pointer-checks $(call taken,-fstack-protector-strong -fstack-clash-protection \
	-fcf-protection=full -ftrivial-auto-var-init=zero -fzero-call-used-regs=used-gpr -Wtrampolines -Wbidi-chars=any)
LDFLAGS ?=
HARDEN_LINK :=
ifndef macos
HARDEN_LINK := -Wl,-z,relro,-z,now,-z,noexecstack
endif

# gcc clears and copies a struct with "rep", whose startup costs more than a call to the C library.
# The library binds its own calls (lib/libdtss.dynamic), so a compiler may inline them.
TUNING := $(call taken,-mstringop-strategy=libcall -fno-semantic-interposition -fno-plt)

ifdef SANITIZE
CFLAGS ?= -O1 -g
HARDEN := -fsanitize=$(SANITIZE) -fno-sanitize-recover=all -fno-omit-frame-pointer
HARDEN_LINK := -fsanitize=$(SANITIZE)
else
CFLAGS ?= -O2 -g
HARDEN += -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=$(if $(call taken,-O2 -D_FORTIFY_SOURCE=3),3,2)
endif
HARDEN += $(call taken,-ffile-prefix-map="$$PWD"=.) # for reproducible builds

C99 := -std=c99 -pedantic $(WARN)
C11 := -std=c11 -D_GNU_SOURCE $(WARN) $(if $(portable),-DDTSS_PORTABLE)

# On a 32-bit system, glibc supports files over 2 GiB and times after 2038 only on request. Only lib/ gets 64-bit time,
# because the programs exchange time_t values with GnuTLS, which may have been built without it.
TIME_BITS :=
ifneq ($(shell $(CC) $(CFLAGS) -dM -E -x c - </dev/null 2>/dev/null | grep '__SIZEOF_LONG__ 4'),)
C99 += -D_FILE_OFFSET_BITS=64
C11 += -D_FILE_OFFSET_BITS=64
TIME_BITS := -D_TIME_BITS=64
endif
depend = -MMD -MP -MT $@ -MF $(@:.o=.d)

# once KEY,COMMAND: the output of the command, which runs only the first time that KEY is asked for.
once = $(if $(filter undefined,$(origin once_$(1))),$(eval once_$(1) := $$(shell $$(2))))$(once_$(1))

# These take a list of pkg-config names.
missing = $(foreach p,$(1),$(call once,missing_$(p),$(PKG_CONFIG) --exists $(p) 2>/dev/null || echo $(p)))
package_cflags = $(foreach p,$(1),$(call once,cflags_$(p),$(PKG_CONFIG) --cflags $(p) 2>/dev/null))
package_libs = $(foreach p,$(1),$(call once,libs_$(p),$(PKG_CONFIG) --libs $(p) 2>/dev/null))

# under DIRS,PATTERN: the matching files in DIRS and in all their subdirectories.
under = $(sort $(foreach d,$(1),$(wildcard $(d)/$(2) $(d)/*/$(2) $(d)/*/*/$(2) $(d)/*/*/*/$(2) $(d)/*/*/*/*/$(2))))
objects = $(patsubst %.c,$(BUILD)/%.o,$(1))

# Print one short line per step. V=1 prints the commands instead, and -s prints nothing.
quiet := $(if $(V),,@)
say = $(if $(V)$(findstring s,$(firstword -$(MAKEFLAGS))),,@echo '  $(1)')

submake = $(MAKE) --no-print-directory
is_parallel = $(filter -j%,$(MAKEFLAGS))
on_all_cpus = $(if $(is_parallel),,-j$(shell nproc 2>/dev/null || getconf _NPROCESSORS_ONLN))

# require WHAT,MISSING: a recipe that fails if packages are missing.
require = @$(if $(strip $(2)),echo '$(1) needs $(strip $(2)); run make deps' >&2; exit 1,:)

# link ARGUMENTS: a recipe that links a program.
define link
@mkdir -p $(@D)
$(call say,LD $@)
$(quiet)$(CC) $(CFLAGS) $(HARDEN_LINK) $(LDFLAGS) -o $@ $(1)
endef

# Apple's linker has no --as-needed, and makes every program position-independent.
as_needed := $(if $(macos),,-Wl,--as-needed)
pie := $(if $(macos),,-pie)
comma := ,
.PHONY: FORCE
