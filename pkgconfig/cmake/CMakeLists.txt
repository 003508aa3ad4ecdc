# SPDX-License-Identifier: MIT
# The library within another project's build, with the names that find_package(dtss) gives:
#   FetchContent_Declare(dtss GIT_REPOSITORY URL GIT_TAG main SOURCE_SUBDIR pkgconfig/cmake)
# It is compiled as one file, so that its private functions meet nobody's, and includes the SQLite store and the application API.
cmake_minimum_required(VERSION 3.18)
get_filename_component(dtss_source "${CMAKE_CURRENT_SOURCE_DIR}/../.." ABSOLUTE)
file(STRINGS "${dtss_source}/include/dtss/version.h" dtss_version REGEX "define DTSS_VERSION \"")
string(REGEX REPLACE ".*\"(.*)\".*" "\\1" dtss_version "${dtss_version}")
project(dtss VERSION ${dtss_version} LANGUAGES C)

find_package(SQLite3 REQUIRED)
find_package(Threads REQUIRED)
find_program(DTSS_MAKE NAMES gmake make REQUIRED)

file(GLOB_RECURSE dtss_files CONFIGURE_DEPENDS "${dtss_source}/lib/*" "${dtss_source}/include/*")
add_custom_command(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/dtss.c"
	COMMAND ${CMAKE_COMMAND} -E env --unset=MAKEFLAGS "${DTSS_MAKE}" -s -C "${dtss_source}" "BUILD=${CMAKE_CURRENT_BINARY_DIR}" amalgamation
	DEPENDS ${dtss_files} VERBATIM)

add_library(dtss "${CMAKE_CURRENT_BINARY_DIR}/dtss.c")
set_target_properties(dtss PROPERTIES C_STANDARD 11 C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON)
target_compile_definitions(dtss PRIVATE DTSS_FULL)
target_compile_options(dtss PRIVATE -w)
target_include_directories(dtss INTERFACE "${dtss_source}/include")
target_link_libraries(dtss PRIVATE SQLite::SQLite3 Threads::Threads ${CMAKE_DL_LIBS})
add_library(dtss::dtss ALIAS dtss)
add_library(dtss::sqlite ALIAS dtss)
add_library(dtss::app ALIAS dtss)

# The application API finds dtss::postgres and dtss::tls with dlsym(), so a program that links them must export their function.
include(CheckLinkerFlag)
check_linker_flag(C "LINKER:--export-dynamic-symbol=main" dtss_can_export)
function(dtss_export part)
	if(dtss_can_export)
		set_target_properties(dtss::${part} PROPERTIES INTERFACE_LINK_OPTIONS
			"LINKER:--undefined=dtss_${part}_open,--export-dynamic-symbol=dtss_${part}_open")
	endif()
endfunction()

# dtss::postgres exists if libpq is found. make builds it on first use, and gives its private functions a prefix.
find_package(PostgreSQL QUIET)
if(PostgreSQL_FOUND)
	set(dtss_archive "${CMAKE_CURRENT_BINARY_DIR}/libdtss-postgres.a")
	add_custom_target(dtss_postgres_build BYPRODUCTS "${dtss_archive}"
		COMMAND ${CMAKE_COMMAND} -E env --unset=MAKEFLAGS "${DTSS_MAKE}" -s -C "${dtss_source}" "CC=${CMAKE_C_COMPILER}" WERROR=
			"BUILD=${CMAKE_CURRENT_BINARY_DIR}" "${dtss_archive}" VERBATIM)
	add_library(dtss::postgres STATIC IMPORTED GLOBAL)
	add_dependencies(dtss::postgres dtss_postgres_build)
	set_target_properties(dtss::postgres PROPERTIES IMPORTED_LOCATION "${dtss_archive}"
		INTERFACE_LINK_LIBRARIES "dtss;${PostgreSQL_LIBRARIES}")
	dtss_export(postgres)
endif()

# dtss::redis exists if pkg-config finds hiredis and libzstd, and is built in the same way.
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
	pkg_check_modules(dtss_hiredis QUIET hiredis libzstd)
	pkg_check_modules(dtss_hiredis_ssl QUIET hiredis_ssl openssl)
endif()
if(dtss_hiredis_FOUND)
	set(dtss_archive "${CMAKE_CURRENT_BINARY_DIR}/libdtss-redis.a")
	add_custom_target(dtss_redis_build BYPRODUCTS "${dtss_archive}"
		COMMAND ${CMAKE_COMMAND} -E env --unset=MAKEFLAGS "${DTSS_MAKE}" -s -C "${dtss_source}" "CC=${CMAKE_C_COMPILER}" WERROR=
			"BUILD=${CMAKE_CURRENT_BINARY_DIR}" "${dtss_archive}" VERBATIM)
	add_library(dtss::redis STATIC IMPORTED GLOBAL)
	add_dependencies(dtss::redis dtss_redis_build)
	set_target_properties(dtss::redis PROPERTIES IMPORTED_LOCATION "${dtss_archive}"
		INTERFACE_LINK_LIBRARIES "dtss;${dtss_hiredis_ssl_LINK_LIBRARIES};${dtss_hiredis_LINK_LIBRARIES}")
endif()

# dtss::tls exists if libcurl is found, and is built in the same way.
find_package(CURL QUIET)
if(CURL_FOUND)
	set(dtss_archive "${CMAKE_CURRENT_BINARY_DIR}/libdtss-tls.a")
	add_custom_target(dtss_tls_build BYPRODUCTS "${dtss_archive}"
		COMMAND ${CMAKE_COMMAND} -E env --unset=MAKEFLAGS "${DTSS_MAKE}" -s -C "${dtss_source}" "CC=${CMAKE_C_COMPILER}" WERROR=
			"BUILD=${CMAKE_CURRENT_BINARY_DIR}" "${dtss_archive}" VERBATIM)
	add_library(dtss::tls STATIC IMPORTED GLOBAL)
	add_dependencies(dtss::tls dtss_tls_build)
	set_target_properties(dtss::tls PROPERTIES IMPORTED_LOCATION "${dtss_archive}" INTERFACE_LINK_LIBRARIES "dtss;${CURL_LIBRARIES}")
	dtss_export(tls)
endif()
