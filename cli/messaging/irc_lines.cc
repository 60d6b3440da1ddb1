// Reads one line of an IRC log, in the formats that irc.h lists.
#include <algorithm>
#include <optional>

#include "cli/messaging/irc.h"
#include "core/input.h"

namespace homeport::cli {
namespace {

using Kind = IrcLine::Kind;
constexpr size_t kNone = std::string_view::npos;

bool TakePrefix(std::string_view prefix, std::string_view* line) {
  if (!line->starts_with(prefix)) return false;
  line->remove_prefix(prefix.size());
  return true;
}

// In `shape`, '9' stands for a digit and 'a' for a letter.
bool TakeShape(std::string_view shape, std::string_view* line) {
  const auto fits = [](char wanted, char c) {
    if (wanted == '9') return c >= '0' && c <= '9';
    if (wanted == 'a') return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return c == wanted;
  };
  if (line->size() < shape.size() || !std::equal(shape.begin(), shape.end(), line->begin(), fits)) {
    return false;
  }
  line->remove_prefix(shape.size());
  return true;
}

// Removes "09:19", with optional seconds, an optional date before it and optional brackets.
bool TakeTime(std::string_view* line) {
  const bool has_brackets = TakePrefix("[", line);
  for (const char* date : {"9999-99-99 ", "9999-99-99T", "aaa 99 "}) {
    if (TakeShape(date, line)) break;
  }
  if (!TakeShape("99:99", line)) return false;
  if (TakeShape(":99", line)) TakeShape(".999", line);
  TakePrefix("Z", line);
  return !has_brackets || TakePrefix("]", line);
}

// Clients put a channel mode such as '@' before a nick, or pad it with spaces. No nick begins so.
std::string_view WithoutMode(std::string_view nick) {
  const size_t begin = nick.find_first_not_of(" @+%~&");
  return begin == kNone ? nick : nick.substr(begin);
}

// "<nick> text". A nick has at least one character.
IrcLine ParseMessage(std::string_view line) {
  const size_t end = std::min(line.find("> ", 2), line.find(">\t", 2));
  if (end == kNone) return {};
  return {Kind::kMessage, WithoutMode(line.substr(1, end - 1)), line.substr(end + 2)};
}

// What follows "[user@host]": blanks, then what happened.
Kind ParseVerb(std::string_view rest) {
  const size_t verb = rest.find_first_not_of(' ');
  if (verb == 0 || verb == kNone) return Kind::kOther;
  rest.remove_prefix(verb);
  if (rest.starts_with("has joined #") || rest.starts_with("has joined &")) return Kind::kJoin;
  if (rest.starts_with("has left") || rest.starts_with("has quit")) return Kind::kLeave;
  return Kind::kOther;
}

// "nick [user@host] has joined #chan", where nick and host may hold brackets: the nick is as short
// as it can be, and so is the host.
std::optional<IrcLine> ParsePresence(std::string_view line, std::string_view open, char close) {
  const size_t nick_end = line.find(open, 1);
  if (nick_end == kNone) return std::nullopt;
  for (size_t at = line.find(close, nick_end + 2); at != kNone; at = line.find(close, at + 1)) {
    const Kind kind = ParseVerb(line.substr(at + 1));
    if (kind != Kind::kOther) return IrcLine{kind, line.substr(0, nick_end), {}};
  }
  return std::nullopt;
}

IrcLine ParseRename(std::string_view line) {
  constexpr std::string_view kWords = " is now known as ";
  const size_t words = line.find(kWords, 1);
  if (words == kNone) return {};
  const std::string_view nick = core::Trimmed(line.substr(words + kWords.size()));
  if (nick.empty()) return {};
  return {Kind::kRename, line.substr(0, words), nick};
}

// The notices of irssi and of the Ubuntu logs.
IrcLine ParseNotice(std::string_view line) {
  return ParsePresence(line, " [", ']').value_or(ParseRename(line));
}

// "Joins: nick (user@host)", "Parts: ..." and "Quits: ...".
IrcLine ParseZncNotice(std::string_view line) {
  const bool joins = TakePrefix("Joins: ", &line);
  if (!joins && !TakePrefix("Parts: ", &line) && !TakePrefix("Quits: ", &line)) {
    return ParseRename(line);
  }
  const std::string_view nick = line.substr(0, line.find(' '));
  if (nick.empty()) return {};
  return {joins ? Kind::kJoin : Kind::kLeave, nick, {}};
}

// A nick or a marker, a tab, and the text.
IrcLine ParseWeechat(std::string_view line) {
  const size_t tab = line.find('\t');
  if (tab == kNone) return {};
  const std::string_view prefix = core::Trimmed(line.substr(0, tab));
  const std::string_view text = line.substr(tab + 1);
  if (prefix == "-->" || prefix == "<--") {
    // With the extended-join capability, "[account] (real name)" follows the nick.
    IrcLine parsed = ParsePresence(text, " (", ')').value_or(IrcLine());
    parsed.nick = parsed.nick.substr(0, parsed.nick.find(' '));
    return parsed;
  }
  if (prefix == "--") return ParseRename(text);
  if (prefix.empty() || prefix == "*" || prefix == "=!=") return {};
  return {Kind::kMessage, WithoutMode(prefix), text};
}

}  // namespace

IrcLine ParseIrcLine(std::string_view line) {
  if (TakePrefix("=== ", &line)) return ParseNotice(line);
  if (!TakeTime(&line)) return {};
  if (TakePrefix("\t", &line)) return ParseWeechat(line);
  if (!TakePrefix(" ", &line)) return {};
  if (line.starts_with('<')) return ParseMessage(line);
  if (TakePrefix("-!- ", &line)) return ParseNotice(line);
  if (TakePrefix("*** ", &line)) return ParseZncNotice(line);
  return {};
}

}  // namespace homeport::cli
