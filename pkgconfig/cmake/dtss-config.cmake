# SPDX-License-Identifier: MIT
# find_package(dtss) gives dtss::dtss, and dtss::app, dtss::sqlite, dtss::postgres, dtss::raft, dtss::redis, dtss::tls and
# dtss::sim if they are installed; they can be requested as COMPONENTS.
# Relative to this file, so that an installation can be moved: the real one, since /lib may lead to /usr/lib.
get_filename_component(dtss_libdir "${CMAKE_CURRENT_LIST_DIR}/../.." REALPATH)
set(dtss_prefix "${dtss_libdir}/..")
set(dtss_includedir "${dtss_prefix}/include")

foreach(dtss_part dtss sqlite app postgres raft redis tls sim)
	string(REPLACE "-dtss" "" dtss_file "libdtss-${dtss_part}.so")
	if(NOT TARGET dtss::${dtss_part} AND EXISTS "${dtss_libdir}/${dtss_file}")
		add_library(dtss::${dtss_part} SHARED IMPORTED)
		set_target_properties(dtss::${dtss_part} PROPERTIES IMPORTED_LOCATION "${dtss_libdir}/${dtss_file}"
			INTERFACE_INCLUDE_DIRECTORIES "${dtss_includedir}")
		if(dtss_part STREQUAL app)
			set_target_properties(dtss::app PROPERTIES INTERFACE_LINK_LIBRARIES dtss::sqlite)
		elseif(NOT dtss_part STREQUAL dtss)
			set_target_properties(dtss::${dtss_part} PROPERTIES INTERFACE_LINK_LIBRARIES dtss::dtss)
		endif()
	endif()
endforeach()

foreach(dtss_part ${dtss_FIND_COMPONENTS})
	if(NOT TARGET dtss::${dtss_part} AND dtss_FIND_REQUIRED_${dtss_part})
		set(dtss_FOUND FALSE)
		set(dtss_NOT_FOUND_MESSAGE "the libdtss component ${dtss_part} is not installed")
	endif()
endforeach()
