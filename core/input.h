// Helpers for text that people write and for the messages that we print about it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/status.h"

namespace homeport::core {

// Returns a saved text file as UTF-8 with LF line ends. It accepts UTF-8 with or without a byte
// order mark and UTF-16 in either byte order, and lines that end in LF, CRLF or CR. Bytes of other
// 8-bit encodings pass unchanged. A lone CR in a file of LF lines is kept as part of its line.
// Returns kBadRequest, naming `file` and the line, for broken UTF-16 and for UTF-32.
Result<std::string> DecodeText(std::string_view bytes, const std::string& file);

struct TextLine {
  size_t number = 0;      // From 1.
  std::string_view text;  // Without its LF.
};
// Returns the lines of decoded text that hold more than spaces and tabs. They point into `text`.
std::vector<TextLine> LinesOf(std::string_view text);
// Removes spaces, tabs, carriage returns and no-break spaces from both ends.
std::string_view Trimmed(std::string_view text);

// Returns the candidate that `word` is most likely a misspelling of, or nullopt if none is close.
std::optional<std::string> NearestOf(std::string_view word,
                                     const std::vector<std::string>& candidates);

// Replaces what may be a secret: a long run of hex digits, and the credentials in a URL.
std::string WithoutSecrets(std::string_view text);

// Writes control characters, and all non-ASCII bytes of text that is not UTF-8, as \xNN. The result
// is safe to print on a terminal or in a log. Characters in `keep` are left alone.
std::string EscapeControls(std::string_view bytes, std::string_view keep = {});

}  // namespace homeport::core
