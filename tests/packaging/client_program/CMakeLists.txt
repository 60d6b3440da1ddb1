# A project of its own that uses the installed client.
cmake_minimum_required(VERSION 3.25)
project(client_program)

find_package(Homeport 0.2 REQUIRED COMPONENTS client)
add_executable(hello hello.cc)
target_link_libraries(hello PRIVATE Homeport::client)
