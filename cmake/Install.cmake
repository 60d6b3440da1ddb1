# cmake --install BUILD --prefix P: the programs (component programs), and the quorum queue as a package for other
# projects (component queue): libraries, headers, and what find_package(Homeport) reads. quorum_queue/README.md.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/Homeport)

install(TARGETS homeport homeportd RUNTIME COMPONENT programs)

# Programs link the five names that the package documents. The folders' libraries are exported as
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

configure_package_config_file(cmake/HomeportConfig.cmake.in ${CMAKE_BINARY_DIR}/HomeportConfig.cmake
  INSTALL_DESTINATION ${package_dir})
write_basic_package_version_file(${CMAKE_BINARY_DIR}/HomeportConfigVersion.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_BINARY_DIR}/HomeportConfig.cmake ${CMAKE_BINARY_DIR}/HomeportConfigVersion.cmake
  DESTINATION ${package_dir} COMPONENT queue)
