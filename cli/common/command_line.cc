#include "cli/common/verbs.h"

namespace homeport::cli {

flags::App* CommandLine::Add(flags::App* parent, const std::string& name, const std::string& help,
                             std::function<int()> act) {
  flags::App* command = parent->add_subcommand(name, help);
  command->fallthrough();
  command->callback([this, act = std::move(act)] { action = act; });
  return command;
}

flags::App* CommandLine::AddNoun(const std::string& name, const std::string& help) {
  flags::App* noun = app.add_subcommand(name, help);
  noun->require_subcommand(1);
  noun->fallthrough();
  return noun;
}

}  // namespace homeport::cli
