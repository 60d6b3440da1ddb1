# cmake/Install.cmake includes this file at installation time, so that it reads the headers as they
# are then, and not as they were when the build was configured.

# Installs the given headers of the source tree `root`, and every header that they include, directly
# or not, below `destination`.
function(homeport_install_with_includes root destination)
  set(pending ${ARGN})
  set(done "")
  while(pending)
    list(POP_FRONT pending header)
    list(FIND done ${header} index)
    if(index EQUAL -1)
      list(APPEND done ${header})
      cmake_path(GET header PARENT_PATH folder)
      file(INSTALL "${root}/${header}" DESTINATION "${destination}/${folder}")
      file(STRINGS "${root}/${header}" includes REGEX "^#include \"")
      foreach(line IN LISTS includes)
        string(REGEX MATCH "\"([^\"]+)\"" line "${line}")
        list(APPEND pending ${CMAKE_MATCH_1})
      endforeach()
    endif()
  endwhile()
  set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE)
endfunction()
