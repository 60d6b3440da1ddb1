// The files of the console's page, and the pages of the manual that hold runbooks. The build
// generates the definition with scripts/embed_files.py.
#pragma once

#include <optional>
#include <string_view>

namespace homeport::cli {

// Returns the content of a file such as "index.html" or "operations.md", or nullopt.
std::optional<std::string_view> EmbeddedFile(std::string_view name);

}  // namespace homeport::cli
