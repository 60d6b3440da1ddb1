# This builds against an installed Homeport: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 3.25)
project(echo_bot LANGUAGES C CXX)
find_package(Homeport REQUIRED)
find_package(Boost 1.81 REQUIRED)
add_executable(echo-bot echo_bot.cc)
target_link_libraries(echo-bot PRIVATE Homeport::client Boost::headers)
