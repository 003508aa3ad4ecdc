# SPDX-License-Identifier: MIT
# The library within another project's build, with the names that find_package(dtss) gives:
#   FetchContent_Declare(dtss GIT_REPOSITORY URL GIT_TAG main SOURCE_SUBDIR pkgconfig/cmake)
# It is compiled as one file, so that its private functions do not clash with the program's.
# If SQLite is found, that file includes the SQLite store and the application API.
cmake_minimum_required(VERSION 3.18)
get_filename_component(dtss_source "${CMAKE_CURRENT_SOURCE_DIR}/../.." ABSOLUTE)
file(STRINGS "${dtss_source}/include/dtss/version.h" dtss_version REGEX "define DTSS_VERSION \"")
string(REGEX REPLACE ".*\"(.*)\".*" "\\1" dtss_version "${dtss_version}")
project(dtss VERSION ${dtss_version} LANGUAGES C)

option(DTSS_INSTALL "Install libdtss and its CMake package with this project" OFF)
find_package(SQLite3 QUIET)
find_package(Threads REQUIRED)
find_program(DTSS_MAKE NAMES gmake make REQUIRED)
set(dtss_make sh "${dtss_source}/pkgconfig/subproject.sh" "${DTSS_MAKE}" "${CMAKE_C_COMPILER}" "${CMAKE_CURRENT_BINARY_DIR}")

file(GLOB_RECURSE dtss_files CONFIGURE_DEPENDS "${dtss_source}/lib/*" "${dtss_source}/include/*")
add_custom_command(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/dtss.c" COMMAND ${dtss_make} dtss.c dtss.h DEPENDS ${dtss_files} VERBATIM)

add_library(dtss "${CMAKE_CURRENT_BINARY_DIR}/dtss.c")
set_target_properties(dtss PROPERTIES C_STANDARD 11 C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON)
target_compile_definitions(dtss PRIVATE DTSS_FULL)
target_compile_options(dtss PRIVATE -w)
target_include_directories(dtss SYSTEM INTERFACE "$<BUILD_INTERFACE:${dtss_source}/include>")
target_link_libraries(dtss PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
add_library(dtss::dtss ALIAS dtss)
if(SQLite3_FOUND)
	target_link_libraries(dtss PRIVATE SQLite::SQLite3)
	add_library(dtss::sqlite ALIAS dtss)
	add_library(dtss::app ALIAS dtss)
	# Exported targets get this name, because it includes the other two in any installation of libdtss.
	set_target_properties(dtss PROPERTIES EXPORT_NAME app)
else()
	message(STATUS "libdtss: SQLite was not found, so dtss::app, dtss::sqlite and dtss::redis are not available")
	target_compile_definitions(dtss PRIVATE DTSS_OMIT_SQLITE)
endif()

# CMake exports a library only if its dependencies are exported too, so these rules exist even without DTSS_INSTALL.
# They are then limited to a configuration that nobody builds.
if(DTSS_INSTALL)
	include(GNUInstallDirs)
	target_include_directories(dtss INTERFACE "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>")
	install(DIRECTORY "${dtss_source}/include/" TYPE INCLUDE PATTERN private EXCLUDE)
	install(FILES "${CMAKE_CURRENT_BINARY_DIR}/package/dtss-config.cmake" "${CMAKE_CURRENT_BINARY_DIR}/package/dtss-config-version.cmake"
		DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/dtss")
	install(TARGETS dtss EXPORT dtss-targets)
	install(EXPORT dtss-targets NAMESPACE dtss:: DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/dtss")
else()
	install(TARGETS dtss EXPORT dtss-targets CONFIGURATIONS dtss_never)
	install(EXPORT dtss-targets NAMESPACE dtss:: DESTINATION lib/cmake/dtss CONFIGURATIONS dtss_never)
endif()
export(EXPORT dtss-targets NAMESPACE dtss::)

# dtss_add_part(NAME OPTIONS LIBRARY...) defines dtss::NAME. make builds its archive on first use.
function(dtss_add_part part options)
	set(archive "${CMAKE_CURRENT_BINARY_DIR}/libdtss-${part}.a")
	add_custom_target(dtss_${part}_build BYPRODUCTS "${archive}" COMMAND ${dtss_make} libdtss-${part}.a VERBATIM)
	add_library(dtss::${part} STATIC IMPORTED GLOBAL)
	add_dependencies(dtss::${part} dtss_${part}_build)
	set_target_properties(dtss::${part} PROPERTIES IMPORTED_LOCATION "${archive}" INTERFACE_LINK_OPTIONS "${options}"
		INTERFACE_LINK_LIBRARIES "dtss;${ARGN}")
	if(DTSS_INSTALL)
		install(FILES "${archive}" TYPE LIB OPTIONAL)
		set(dtss_parts "${dtss_parts}dtss_import(${part} \"${options}\" \"${ARGN}\")\n" PARENT_SCOPE)
	endif()
endfunction()

# The application API refers to these two parts only weakly, so the linker must be told to include them.
if(APPLE)
	set(dtss_underscore _)
endif()
find_package(PostgreSQL QUIET)
if(PostgreSQL_FOUND)
	dtss_add_part(postgres "-Wl,-u,${dtss_underscore}dtss_postgres_open" ${PostgreSQL_LIBRARIES})
endif()
find_package(CURL QUIET)
if(CURL_FOUND)
	dtss_add_part(tls "-Wl,-u,${dtss_underscore}dtss_tls_open" ${CURL_LIBRARIES})
endif()

find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
	pkg_check_modules(dtss_hiredis QUIET hiredis libzstd)
	pkg_check_modules(dtss_hiredis_ssl QUIET hiredis_ssl openssl)
endif()
if(dtss_hiredis_FOUND AND SQLite3_FOUND)
	dtss_add_part(redis "" ${dtss_hiredis_ssl_LINK_LIBRARIES} ${dtss_hiredis_LINK_LIBRARIES})
endif()

if(DTSS_INSTALL)
	set(VERSION ${dtss_version})
	configure_file(dtss-config-version.cmake.in package/dtss-config-version.cmake @ONLY)
	configure_file(subproject-config.cmake.in package/dtss-config.cmake @ONLY)
endif()
