# SPDX-License-Identifier: MIT
# See lib/store/sqlite/backend.mk. rediss:// needs hiredis_ssl, which came with hiredis 1.0.

backends += redis
replicated_redis := yes
redis_tls := $(shell $(or $(PKG_CONFIG),pkg-config) --exists hiredis_ssl openssl 2>/dev/null && echo hiredis_ssl openssl)
needs_redis := $(redis_tls) hiredis libzstd sqlite3
PACKAGES_build += libhiredis-dev libzstd-dev

# hiredis takes a struct timeval, so this directory keeps the system's time_t. It shares no such type with other directories.
$(BUILD)/lib/store/redis/%.o: TIME_BITS :=

$(BUILD)/libdtss-redis.pc: PC_LIBS := $(if $(redis_tls),-lhiredis_ssl -lssl -lcrypto )-lhiredis

# The stamp makes tls.c compile again when hiredis_ssl has been installed or removed.
redis_stamp := $(BUILD)/hiredis_ssl.$(if $(redis_tls),yes,no)
cflags_redis := $(if $(redis_tls),-DWITH_HIREDIS_SSL)
$(BUILD)/lib/store/redis/tls.o $(BUILD)/libdtss-redis.pc: $(redis_stamp)
$(redis_stamp):
	@mkdir -p $(@D) && rm -f $(BUILD)/hiredis_ssl.* && touch $@
