#include "cli/backup/arguments.h"

#include <fmt/format.h>

#include <cctype>
#include <charconv>
#include <chrono>
#include <cmath>
#include <map>

namespace homeport::cli {
namespace {

// Takes fixed-width fields off the front of a text. After a mismatch, `ok` stays false.
struct TimeScanner {
  std::string_view rest;
  bool ok = true;

  int Number(size_t digits, int max) {
    const std::string_view field = rest.substr(0, digits);
    int value = 0;
    std::from_chars(field.data(), field.data() + field.size(), value);
    ok = ok && field.size() == digits && field.find_first_not_of("0123456789") == field.npos &&
         value <= max;
    rest.remove_prefix(field.size());
    return value;
  }
  bool Skip(std::string_view any_of) {
    const bool is_there = !rest.empty() && any_of.find(rest.front()) != any_of.npos;
    if (is_there) rest.remove_prefix(1);
    return is_there;
  }
  int NumberAfter(std::string_view any_of, int max) {
    ok = Skip(any_of) && ok;
    return Number(2, max);
  }
};

}  // namespace

Result<double> ParseByteRate(const std::string& text) {
  static const std::map<std::string, double> units = {
      {"", 0x1p20}, {"b", 1},        {"k", 0x1p10}, {"kib", 0x1p10}, {"kb", 1e3}, {"m", 0x1p20},
      {"mb", 1e6},  {"mib", 0x1p20}, {"g", 0x1p30}, {"gib", 0x1p30}, {"gb", 1e9}};
  double number = -1;
  const char* end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  std::string unit(end, text.data() + text.size());
  for (char& c : unit) c = static_cast<char>(std::tolower(c));
  std::erase(unit, ' ');
  if (unit.ends_with("/s")) unit.resize(unit.size() - 2);
  const auto factor = units.find(unit);
  if (factor != units.end() && number >= 0 && std::isfinite(number)) return number * factor->second;
  return Status::BadRequest(fmt::format(
      "--rate {}: expected a rate such as 32MiB/s, or 0 for no limit", Printable(text)));
}

Result<int64_t> ParseRfc3339(const std::string& text) {
  namespace chrono = std::chrono;
  TimeScanner scan{text};
  const chrono::year year(scan.Number(4, 9999));
  const chrono::month month(scan.NumberAfter("-", 12));
  const chrono::year_month_day date(year, month, chrono::day(scan.NumberAfter("-", 31)));
  chrono::milliseconds time = chrono::hours(scan.NumberAfter("Tt ", 23));
  time += chrono::minutes(scan.NumberAfter(":", 59));
  time += chrono::seconds(scan.NumberAfter(":", 60));
  if (scan.Skip(".,")) {
    for (int weight = 100; !scan.rest.empty() && std::isdigit(scan.rest.front()) != 0;
         weight /= 10) {
      time += chrono::milliseconds(weight * scan.Number(1, 9));
    }
  }
  if (!scan.Skip("Zz")) {
    const int sign = scan.rest.starts_with('-') ? -1 : 1;
    time -= sign * chrono::hours(scan.NumberAfter("+-", 23));
    scan.Skip(":");
    time -= sign * chrono::minutes(scan.Number(2, 59));
  }
  if (scan.ok && scan.rest.empty() && date.ok()) {
    return (chrono::sys_days(date).time_since_epoch() + time).count();
  }
  return Status::BadRequest(
      fmt::format("{} is not a time with a zone; expected one like 2026-01-31T12:00:00Z or "
                  "2026-01-31T20:00:00+08:00",
                  Printable(text)));
}

}  // namespace homeport::cli
