# The program contains the page and the runbooks, so the console needs no other file.
file(GLOB embedded CONFIGURE_DEPENDS web/*.*)
foreach(page operations zones security_runbooks monitoring)
  list(APPEND embedded ${CMAKE_SOURCE_DIR}/docs/${page}.md)
endforeach()
set(generator ${CMAKE_SOURCE_DIR}/scripts/embed_files.py)
add_custom_command(OUTPUT embedded_files.cc
  COMMAND ${Python3_EXECUTABLE} -S ${generator} embedded_files.cc ${embedded}
  DEPENDS ${generator} ${embedded} VERBATIM)
add_library(homeport_console_files STATIC ${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc)
target_link_libraries(homeport_console_files PRIVATE homeport_flags)

homeport_folder(COLD USES cli/hosts LINK homeport_console_files)
