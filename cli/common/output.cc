#include "cli/common/output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "core/input.h"

namespace homeport::cli {
namespace {

using core::Code;

// Cells may hold UTF-8: count characters, not bytes.
size_t Width(std::string_view text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
  }));
}

void WriteLine(std::string_view text, std::FILE* to) {
  std::fwrite(text.data(), 1, text.size(), to);
  std::fputc('\n', to);
  std::fflush(to);
}

// What a person can do about it, where the sentence of the status does not say it.
std::string_view WhatToTry(const core::Status& why) {
  switch (why.code()) {
    case Code::kMoved:
      return "try again; the home region has just changed";
    case Code::kFenced:
      return "try again; another process has become the writer";
    case Code::kOverloaded:
      return "wait a moment and try again, or send less at once";
    case Code::kNoQuorum:
      return "the outcome is unknown; check `homeport status` for replicas that are down, then try "
             "again";
    case Code::kTrimmed:
      return "start from the first entry that is still retained";
    case Code::kTaken:
      return "choose another name; `homeport user list` shows the existing ones";
    case Code::kTooLarge:
      return "split the request into smaller ones";
    case Code::kBadRequest:
      return "see `homeport --help` and docs/reference/cli.md";
    case Code::kUnavailable:
      return "see `homeport status`; start the processes with `systemctl start homeport.target` on "
             "a host, or with `homeport up --data DIR` in a local cluster";
    case Code::kCorrupt:
      return "see docs/operate/operations.md; do not delete anything before reading it";
    case Code::kIo:
      return "check path, permissions and free space";
    case Code::kResync:
      return "sync again without a sync token";
    case Code::kRefused:
      return "see docs/build/messaging.md for users and groups, docs/operate/operations.md for "
             "regions";
    case Code::kUnauthenticated:
      return "give a certificate with --cert, or a token with --token-file";
    case Code::kOk:
      break;
  }
  return "";
}

}  // namespace

void PrintJson(const Json& json) {
  // JSON allows DEL and U+0080 to U+009F in strings as they are, but terminals obey them.
  const std::string text = core::ToText(json);
  std::string line;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool is_c1 = text[at] == '\xc2' && static_cast<unsigned char>(text[at + 1]) < 0xa0;
    if (is_c1) ++at;
    if (is_c1 || text[at] == '\x7f') {
      line += fmt::format("\\u{:04x}", static_cast<unsigned char>(text[at]));
    } else {
      line += text[at];
    }
  }
  WriteLine(line, stdout);
}

void PrintLine(std::string_view text) {
  WriteLine(core::EscapeControls(text, "\n\t"), stdout);
}

void PrintData(std::string_view bytes) {
  if (::isatty(STDOUT_FILENO) == 1) return PrintLine(bytes);
  WriteLine(bytes, stdout);
}

void Say(std::string_view text) {
  WriteLine(core::EscapeControls(text, "\n\t"), stderr);
}

std::string Table::Format() const {
  std::vector<size_t> widths;
  for (const auto& row : rows_) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], Width(row[i]));
  }
  std::string text;
  for (const auto& row : rows_) {
    for (size_t i = 0; i < row.size(); ++i) {
      text += row[i];
      if (i + 1 < row.size()) text.append(widths[i] - Width(row[i]) + 2, ' ');
    }
    text += '\n';
  }
  if (!text.empty()) text.pop_back();
  return text;
}

void Table::Print() const {
  PrintLine(Format());
}

std::string Printable(std::string_view bytes) {
  return core::EscapeControls(bytes);
}

std::string FormatCount(uint64_t n) {
  std::string text = std::to_string(n);
  for (size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, 1, ',');
  return text;
}

int PrintError(std::string_view what, const core::Status& why, std::string_view hint) {
  Say(fmt::format("homeport: {} failed: {}", what, why.ToString()));
  if (hint.empty()) hint = WhatToTry(why);
  if (!hint.empty()) Say(fmt::format("  try: {}", hint));
  return core::ExitCode(why.code());
}

bool StderrIsTerminal() {
  return ::isatty(STDERR_FILENO) == 1;
}

}  // namespace homeport::cli
