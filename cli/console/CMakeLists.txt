# The program contains the page and the runbooks, so the console needs no other file.
file(GLOB embedded CONFIGURE_DEPENDS web/*.*)
foreach(page operations zones security_runbooks monitoring)
  list(APPEND embedded ${CMAKE_SOURCE_DIR}/docs/operate/${page}.md)
endforeach()

# npm installs uPlot into the build directory, and checks it against the hash in package-lock.json.
find_program(NPM npm REQUIRED)
set(manifests ${CMAKE_CURRENT_SOURCE_DIR}/package.json ${CMAKE_CURRENT_SOURCE_DIR}/package-lock.json)
set(uplot uPlot.esm.js uPlot.min.css uPlot.LICENSE.txt)
list(TRANSFORM uplot PREPEND ${CMAKE_CURRENT_BINARY_DIR}/)
add_custom_command(OUTPUT ${uplot}
  COMMAND ${CMAKE_COMMAND} -E copy ${manifests} .
  COMMAND ${NPM} ci --prefer-offline --ignore-scripts --no-audit --no-fund --no-update-notifier
  COMMAND ${CMAKE_COMMAND} -E copy
          node_modules/uplot/dist/uPlot.esm.js node_modules/uplot/dist/uPlot.min.css .
  COMMAND ${CMAKE_COMMAND} -E copy node_modules/uplot/LICENSE uPlot.LICENSE.txt
  DEPENDS ${manifests} COMMENT "Installing uPlot with npm" VERBATIM)
list(APPEND embedded ${uplot})

set(generator ${CMAKE_SOURCE_DIR}/scripts/embed_files.py)
add_custom_command(OUTPUT embedded_files.cc
  COMMAND ${Python3_EXECUTABLE} -S ${generator} embedded_files.cc ${embedded}
  DEPENDS ${generator} ${embedded} VERBATIM)
add_library(homeport_console_files STATIC ${CMAKE_CURRENT_BINARY_DIR}/embedded_files.cc)
target_link_libraries(homeport_console_files PRIVATE homeport_flags)

homeport_folder(COLD USES cli/hosts LINK homeport_console_files)
