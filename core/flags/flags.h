// The part of CLI11 that our programs use, behind a header that is cheap to include. The methods
// keep CLI11's names and meanings, so its documentation applies: https://cliutils.github.io/CLI11/.
//
// An App owns its subcommands and options, and the pointers that it returns live as long as it
// does. Not thread safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace homeport::flags {

// A condition on the value of an option. A value that fails it is a usage error.
using Check = std::function<void(CLI::Option*)>;
Check PositiveNumber();
Check IsMember(std::vector<std::string> allowed);
Check Range(uint32_t min, uint32_t max);
Check Range(double min, double max);

class Option {
 public:
  explicit Option(CLI::Option* option) : option_(option) {}

  Option* required();
  Option* type_name(const std::string& name);
  Option* capture_default_str();
  Option* envname(const std::string& variable);
  Option* expected(int min, int max);
  Option* check(const Check& condition);
  // `complain` returns what is wrong with the value, or an empty string.
  Option* check(const std::function<std::string(const std::string&)>& complain);
  Option* needs(const Option* other);
  Option* needs(const std::string& other);
  Option* excludes(const Option* other);
  // Returns how often the option was given.
  size_t count() const;

 private:
  CLI::Option* option_;
};

// A program or one of its subcommands.
class App {
 public:
  explicit App(const std::string& description = "");
  ~App();
  App(const App&) = delete;
  App& operator=(const App&) = delete;

  // Parsing stores the value in `variable`. The end of flags.cc lists the supported types.
  template <class Value>
  Option* add_option(const std::string& name, Value& variable, const std::string& help = "");
  Option* add_flag(const std::string& name, bool& variable, const std::string& help = "");
  // Adds an option whose value is a key of `choices`. Parsing passes the mapped number to `set`.
  Option* add_choice(const std::string& name, const std::map<std::string, int>& choices,
                     const std::function<void(const int&)>& set, const std::string& help);
  App* add_subcommand(const std::string& name, const std::string& help);
  App* add_option_group(const std::string& name);

  void description(const std::string& text);
  void footer(const std::string& text);
  // Shows a complete command line in the help, before the footer. Call it after the subcommands
  // have been added, because they inherit the footer.
  App* example(const std::string& command_line);
  void group(const std::string& name);
  void set_version_flag(const std::string& name, const std::string& version);
  void require_subcommand(int count);
  void require_option(int count);
  void fallthrough();
  void callback(std::function<void()> on_parsed);
  // Returns whether this subcommand was named.
  bool parsed() const;

  // Parses the command line. Returns nullopt if the program should run. Otherwise it has printed
  // the help, the version or a usage error, and returns the exit code: 0, or 2 for an error.
  std::optional<int> Parse(int argc, const char* const* argv);

 private:
  explicit App(CLI::App* part);
  Option* Keep(CLI::Option* option);
  App* Keep(CLI::App* part);

  std::unique_ptr<CLI::App> root_;  // Null in a subcommand or an option group.
  CLI::App* app_;
  std::vector<std::unique_ptr<Option>> options_;
  std::vector<std::unique_ptr<App>> parts_;
};

}  // namespace homeport::flags
