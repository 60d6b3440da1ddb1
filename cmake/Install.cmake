# The rules of `cmake --install BUILD --prefix P`, which docs/operate/install.md describes. The
# components:
#
#   programs  homeport and homeportd.
#   support   The systemd units, man pages, shell completion, examples, alert rules and manual.
#   queue     The libraries and headers of the quorum queue, and what find_package(Homeport) reads.
#   client    The libraries and headers that the C++ client needs in addition to those of `queue`.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/Homeport)

install(TARGETS homeport homeportd RUNTIME COMPONENT programs)

# The man pages and the completion come from the programs' help, and the unit names the prefix. Both
# are known only at installation time.
install(CODE "
  execute_process(
    COMMAND \"${Python3_EXECUTABLE}\" -B \"${CMAKE_SOURCE_DIR}/packaging/support_files.py\"
            --programs \"$<TARGET_FILE_DIR:homeport>\" --prefix \"\${CMAKE_INSTALL_PREFIX}/\"
            --bindir \"${CMAKE_INSTALL_BINDIR}\"
    OUTPUT_VARIABLE files OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE \"\\n\" \";\" files \"\${files}\")
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES \${files})
  message(STATUS \"Installing: the systemd units, man pages, shell completion and manual\")"
  COMPONENT support)

# Programs link the names that the package documents. The folders' libraries are exported as
# Homeport::parts::<folder> because they are static libraries; their names may change.
set(parts core core_security core_config core_store core_io core_tls core_net)
foreach(folder protocol replica stream repair storage server client keeper)
  list(APPEND parts quorum_queue_${folder})
endforeach()
set(exported "")
foreach(part ${parts})
  set_target_properties(homeport_${part} PROPERTIES EXPORT_NAME parts::${part})
  list(APPEND exported homeport_${part})
endforeach()
set(targets queue_server quorum_queue quorum_queue_protocol_schemas released_core io)
set(names quorum_queue queue_machines queue_schemas core io)
foreach(target name IN ZIP_LISTS targets names)
  set_target_properties(homeport_${target} PROPERTIES EXPORT_NAME ${name})
  list(APPEND exported homeport_${target})
endforeach()
target_compile_features(homeport_core PUBLIC cxx_std_20)
install(TARGETS ${exported}
  EXPORT HomeportTargets
  ARCHIVE COMPONENT queue
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/homeport)
install(EXPORT HomeportTargets NAMESPACE Homeport:: DESTINATION ${package_dir} COMPONENT queue)

function(_homeport_install_header root header)
  cmake_path(GET header PARENT_PATH folder)
  install(FILES ${root}/${header} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/homeport/${folder}
    COMPONENT queue)
endfunction()

# The headers of release 9b9a805 are installed at their present paths and at their old ones.
set(core_headers bytes check ids log socket status time)
set(quorum_queue_headers
  queue_writer queue_reader replica_server queue_keeper grants local_grant_store identity
  admitter codec disk_life entry_index held_runs life_store mend_plan mender messages
  queue_endpoint reader regrouper replica replica_metrics restorer retire run_block run_location
  segment_format segment_log segment_scrubber writer)
foreach(folder core quorum_queue)
  foreach(name ${${folder}_headers})
    set(old_path ${folder}/${name}.h)
    _homeport_install_header(${CMAKE_SOURCE_DIR} ${HOMEPORT_PATH_OF_${old_path}})
    if(NOT old_path STREQUAL HOMEPORT_PATH_OF_${old_path})
      _homeport_install_header(${HOMEPORT_RELEASED_HEADERS} ${old_path})
    endif()
  endforeach()
endforeach()
foreach(header quorum_queue/protocol/group_orders.h quorum_queue/protocol/replica_slot.h
    core/security/audit_record.h core/security/claims.h core/security/identity.h
    core/tls/security.h core/tls/tls.h)
  _homeport_install_header(${CMAKE_SOURCE_DIR} ${header})
endforeach()

# The client is an export of its own, so that the component `queue` also works without it. It takes
# every library that router/client links, directly or not, and that `queue` does not have.
set(client_targets "")
set(pending homeport_router_client)
while(pending)
  list(POP_FRONT pending target)
  if(target MATCHES "^homeport_(.+)" AND NOT target IN_LIST exported
     AND NOT target IN_LIST client_targets)
    set_target_properties(${target} PROPERTIES EXPORT_NAME parts::${CMAKE_MATCH_1})
    list(APPEND client_targets ${target})
    get_property(linked TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES)
    list(APPEND pending ${linked})
  endif()
endwhile()
set_target_properties(homeport_router_client PROPERTIES EXPORT_NAME client)
install(TARGETS ${client_targets}
  EXPORT HomeportClientTargets
  ARCHIVE COMPONENT client
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/homeport)
install(EXPORT HomeportClientTargets NAMESPACE Homeport:: DESTINATION ${package_dir}
  COMPONENT client)
set(client_headers router/client/client.h router/client/session.h router/client/asio_client.h)
install(CODE "
  include(\"${CMAKE_SOURCE_DIR}/packaging/install_headers.cmake\")
  set(includes \"${CMAKE_INSTALL_INCLUDEDIR}/homeport\")
  cmake_path(ABSOLUTE_PATH includes BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}/\")
  homeport_install_with_includes(\"${CMAKE_SOURCE_DIR}\" \"\${includes}\" ${client_headers})"
  COMPONENT client)

configure_package_config_file(cmake/HomeportConfig.cmake.in ${CMAKE_BINARY_DIR}/HomeportConfig.cmake
  INSTALL_DESTINATION ${package_dir})
write_basic_package_version_file(${CMAKE_BINARY_DIR}/HomeportConfigVersion.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_BINARY_DIR}/HomeportConfig.cmake ${CMAKE_BINARY_DIR}/HomeportConfigVersion.cmake
  DESTINATION ${package_dir} COMPONENT queue)
