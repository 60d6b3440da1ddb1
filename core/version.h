// Version of the programs and of the CMake package: CMakeLists.txt reads it here.
#pragma once

#include <string_view>

namespace homeport::core {

inline constexpr std::string_view kVersion = "0.4.0";

}  // namespace homeport::core
