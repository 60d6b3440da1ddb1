# A project written against the installed package of release 9b9a805. Never edit it.
cmake_minimum_required(VERSION 3.25)
project(queue_program LANGUAGES C CXX)

find_package(Homeport 0.1 REQUIRED)

add_executable(queue_program queue_program.cc)
target_link_libraries(queue_program PRIVATE
  Homeport::quorum_queue Homeport::queue_machines Homeport::queue_schemas Homeport::core
  Homeport::io)
