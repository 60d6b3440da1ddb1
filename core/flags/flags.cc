#include "core/flags/flags.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <sstream>
#include <utility>

#include "core/input.h"

namespace homeport::flags {
namespace {

// An option group is a subcommand without a name.
void CollectFlags(const CLI::App& app, std::vector<std::string>* names) {
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) names->push_back(name);
  }
  for (const CLI::App* part : app.get_subcommands(nullptr)) {
    if (part->get_name().empty()) CollectFlags(*part, names);
  }
}

// Returns a line about the first word that looks like a misspelled command or flag, if there is
// one.
std::string SuggestionFor(const CLI::App& root) {
  std::vector<std::string> flags;
  const CLI::App* command = &root;
  for (;; command = command->get_subcommands().front()) {
    CollectFlags(*command, &flags);
    if (command->get_subcommands().empty()) break;
  }
  std::vector<std::string> commands;
  for (const CLI::App* part : command->get_subcommands(nullptr)) {
    if (!part->get_name().empty()) commands.push_back(part->get_name());
  }
  for (const std::string& argument : root.remaining(/*recurse=*/true)) {
    const size_t dashes = std::min(argument.find_first_not_of('-'), argument.size());
    const std::string word = argument.substr(0, argument.find('='));
    const auto nearest = core::NearestOf(word.substr(dashes), dashes > 0 ? flags : commands);
    if (nearest)
      return "Unknown: " + word + ". Did you mean " + (dashes > 0 ? "--" : "") + *nearest + "?\n";
  }
  return "";
}

// A command that only groups others shows the example of the first of them.
void InheritExamples(CLI::App* command) {
  for (CLI::App* part : command->get_subcommands([](CLI::App*) { return true; })) {
    InheritExamples(part);
    if (command->get_parent() != nullptr && !command->get_footer().starts_with("Example:"))
      command->footer(part->get_footer());
  }
}

template <class Number>
Check RangeOf(Number min, Number max) {
  std::ostringstream text;
  text.precision(15);
  text << min << ".." << max;
  const CLI::Validator range = CLI::Range(min, max).description(text.str());
  return [range](CLI::Option* option) { option->check(range); };
}

}  // namespace

Check PositiveNumber() {
  return [](CLI::Option* option) { option->check(CLI::PositiveNumber); };
}

Check IsMember(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](CLI::Option* option) {
    option->check(CLI::IsMember(allowed));
  };
}

Check Range(uint32_t min, uint32_t max) {
  return RangeOf(min, max);
}

Check Range(double min, double max) {
  return RangeOf(min, max);
}

Option* Option::required() {
  option_->required();
  return this;
}

Option* Option::type_name(const std::string& name) {
  option_->type_name(name);
  return this;
}

Option* Option::capture_default_str() {
  option_->capture_default_str();
  return this;
}

Option* Option::envname(const std::string& variable) {
  option_->envname(variable);
  return this;
}

Option* Option::expected(int min, int max) {
  option_->expected(min, max);
  return this;
}

Option* Option::needs(const Option* other) {
  option_->needs(other->option_);
  return this;
}

Option* Option::needs(const std::string& other) {
  option_->needs(other);
  return this;
}

Option* Option::excludes(const Option* other) {
  option_->excludes(other->option_);
  return this;
}

Option* Option::check(const Check& condition) {
  condition(option_);
  return this;
}

Option* Option::check(const std::function<std::string(const std::string&)>& complain) {
  option_->check(complain);
  return this;
}

size_t Option::count() const {
  return option_->count();
}

App::App(const std::string& description)
    : root_(std::make_unique<CLI::App>(description)), app_(root_.get()) {}

App::App(CLI::App* part) : app_(part) {}

App::~App() = default;

Option* App::Keep(CLI::Option* option) {
  return options_.emplace_back(std::make_unique<Option>(option)).get();
}

App* App::Keep(CLI::App* part) {
  return parts_.emplace_back(std::unique_ptr<App>(new App(part))).get();
}

template <class Value>
Option* App::add_option(const std::string& name, Value& variable, const std::string& help) {
  return Keep(app_->add_option(name, variable, help));
}

Option* App::add_flag(const std::string& name, bool& variable, const std::string& help) {
  return Keep(app_->add_flag(name, variable, help));
}

Option* App::add_choice(const std::string& name, const std::map<std::string, int>& choices,
                        const std::function<void(const int&)>& set, const std::string& help) {
  const auto name_of = [](const auto& choice) { return choice.first; };
  const std::string names = "{" + CLI::detail::join(choices, name_of) + "}";
  return Keep(app_->add_option_function<int>(name, set, help)
                  ->transform(CLI::CheckedTransformer(choices).description(names)));
}

App* App::add_subcommand(const std::string& name, const std::string& help) {
  return Keep(app_->add_subcommand(name, help));
}

App* App::add_option_group(const std::string& name) {
  return Keep(app_->add_option_group(name));
}

void App::description(const std::string& text) {
  app_->description(text);
}

void App::footer(const std::string& text) {
  app_->footer(text);
}

App* App::example(const std::string& command_line) {
  app_->footer("Example:\n  " + command_line + "\n\n" + app_->get_footer());
  return this;
}

void App::group(const std::string& name) {
  app_->group(name);
}

void App::set_version_flag(const std::string& name, const std::string& version) {
  app_->set_version_flag(name, version);
}

void App::require_subcommand(int count) {
  app_->require_subcommand(count);
}

void App::require_option(int count) {
  app_->require_option(count);
}

void App::fallthrough() {
  app_->fallthrough();
}

void App::callback(std::function<void()> on_parsed) {
  app_->callback(std::move(on_parsed));
}

bool App::parsed() const {
  return app_->parsed();
}

std::optional<int> App::Parse(int argc, const char* const* argv) {
  InheritExamples(app_);
  try {
    app_->parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    std::ostringstream message;
    if (app_->exit(error, std::cout, message) == 0) return 0;
    std::cerr << core::EscapeControls(core::WithoutSecrets(SuggestionFor(*app_) + message.str()),
                                      "\n");
    return 2;
  }
  return std::nullopt;
}

template Option* App::add_option(const std::string&, int&, const std::string&);
template Option* App::add_option(const std::string&, uint16_t&, const std::string&);
template Option* App::add_option(const std::string&, uint32_t&, const std::string&);
template Option* App::add_option(const std::string&, uint64_t&, const std::string&);
template Option* App::add_option(const std::string&, double&, const std::string&);
template Option* App::add_option(const std::string&, std::string&, const std::string&);
template Option* App::add_option(const std::string&, std::optional<uint64_t>&, const std::string&);
template Option* App::add_option(const std::string&, std::optional<std::string>&,
                                 const std::string&);
template Option* App::add_option(const std::string&, std::vector<std::string>&, const std::string&);

}  // namespace homeport::flags
