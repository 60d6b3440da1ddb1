set(folders wan life scenarios compat e2e)
if(NOT HOMEPORT_SANITIZE STREQUAL thread)  # These have no threads.
  list(APPEND folders sim fuzz)
endif()
foreach(folder ${folders})
  add_subdirectory(${folder})
endforeach()

# scripts/lint.py runs the linters. These are the project's own rules.
homeport_script_test(lint.rules ../scripts/lint.sh)
homeport_script_test(lint.layers ../scripts/check_layers.py)
homeport_script_test(docs.links docs/links_test.py)
if(NOT HOMEPORT_SANITIZE)
  homeport_program(skip_probe scripts/skip_probe.cc LINK homeport_test_main)
  foreach(name compare check_layers clang_tidy lint models phases run_tests unity_build)
    homeport_script_test(scripts.${name} scripts/${name}_test.py)
  endforeach()
  homeport_script_test(build.products scripts/products_test.py ARGS ${CMAKE_BINARY_DIR})
endif()
