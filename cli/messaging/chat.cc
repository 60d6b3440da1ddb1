// homeport chat: a small example of a client: sends the lines it is given, shows what arrives.
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cli/common/journal.h"
#include "cli/common/messages.h"
#include "cli/common/verbs.h"
#include "cli/messaging/undelivered.h"
#include "core/messaging/values/commands.h"
#include "core/messaging/values/reading_order.h"
#include "router/client/session.h"

namespace homeport::cli {
namespace {

using core::AccountKind;
using core::Uin;

struct Options {
  std::string user;
  std::string to;
  std::string group;
};

constexpr std::chrono::seconds kTimeout{15};
constexpr std::chrono::milliseconds kStdinLookedAtEvery{20};
constexpr size_t kQueuedMax = 64;  // then stdin waits
constexpr std::string_view kToUser = "/to ";
constexpr std::string_view kToGroup = "/group ";
constexpr const char* kSentEarlier = "  (sent before the messages above)";
constexpr const char* kHowToChoose = "choose one with `/to USER` or `/group GROUP`";

// The lines of stdin, as they come.
class StdinLines {
 public:
  struct Line {
    std::string text;
    bool is_rest = false;  // of one that was cut
  };
  // What has come; without waiting. A last line may lack its LF. One line has at most a body's
  // bytes: what is longer is cut between two characters.
  std::optional<Line> Next() {
    while (true) {
      const size_t end = std::min(read_.find('\n'), core::kBodyBytesMax);
      if (end < read_.size() || (ended_ && !read_.empty())) {
        const bool has_lf = end < read_.size() && read_[end] == '\n';
        const bool cuts = end < read_.size() && !has_lf;
        Line line{read_.substr(0, cuts ? CharacterAt(end) : end), std::exchange(was_cut_, cuts)};
        read_.erase(0, line.text.size() + (has_lf ? 1 : 0));
        // As from a file that was saved on Windows.
        if (has_lf && line.text.ends_with('\r')) line.text.pop_back();
        if (!line.is_rest && line.text.starts_with("\xef\xbb\xbf")) line.text.erase(0, 3);
        return line;
      }
      if (ended_ || !Read()) return std::nullopt;
    }
  }
  bool ended() const { return ended_ && read_.empty(); }

 private:
  // Where the UTF-8 character begins that this byte is of.
  size_t CharacterAt(size_t at) const {
    for (int more = 3; more > 0 && (read_[at] & 0xc0) == 0x80; --more) --at;
    return at;
  }
  bool Read() {
    pollfd in{STDIN_FILENO, POLLIN, 0};
    if (::poll(&in, 1, 0) <= 0) return false;
    char buffer[4096];
    const ssize_t got = ::read(STDIN_FILENO, buffer, sizeof buffer);
    if (got > 0) {
      read_.append(buffer, static_cast<size_t>(got));
    } else if (got == 0 || (errno != EINTR && errno != EAGAIN)) {
      ended_ = true;
    }
    return true;
  }

  std::string read_;
  bool ended_ = false;
  bool was_cut_ = false;
};

// "/to bob" and "/group club" say whom the lines after them go to, where the command did not.
class Chat {
 public:
  // `to`: whom all lines go to, whatever they say.
  Chat(const Globals& globals, router::Client* client, Uin self, core::DeviceNumber device,
       const std::optional<router::AccountView>& to)
      : globals_(globals),
        client_(*client),
        self_(self),
        session_(client, OptionsOf(self, device)),
        chooses_(!to.has_value()),
        to_(to) {}

  Status Run() {
    while (true) {
      while (session_.queued().size() < kQueuedMax) {
        const std::optional<StdinLines::Line> line = stdin_.Next();
        if (!line) break;
        if (!line->text.empty()) RETURN_IF_ERROR(Take(line->text, chooses_ && !line->is_rest));
      }
      if (stdin_.ended() && session_.queued().empty()) return session_.Sync();
      RETURN_IF_ERROR(session_.Work(kStdinLookedAtEvery));
    }
  }
  bool failed() const { return failed_; }

 private:
  Status Take(const std::string& line, bool may_choose) {
    if (may_choose && line.starts_with(kToUser)) {
      Choose(AccountKind::kUser, line.substr(kToUser.size()));
    } else if (may_choose && line.starts_with(kToGroup)) {
      Choose(AccountKind::kGroup, line.substr(kToGroup.size()));
    } else if (!to_) {
      failed_ = true;
      Say(fmt::format("not sent: {}: it has no recipient; {}", Printable(line), kHowToChoose));
    } else {
      ASSIGN_OR_RETURN(const auto id,
                       session_.Send(to_->uin, to_->kind == AccountKind::kGroup, line));
      typed_.insert(id);
    }
    return {};
  }
  // Nobody when there is none of that name: what is meant for one must not go to another.
  void Choose(AccountKind kind, const std::string& name) {
    const auto found = FindAccount(client_, kind, name);
    to_ = found.ok() ? std::optional(*found) : std::nullopt;
    if (found.ok()) return;
    failed_ = true;
    Say(found.status().ToString());
  }
  router::SessionOptions OptionsOf(Uin self, core::DeviceNumber device) {
    router::SessionOptions options;
    options.user = self;
    options.device = device;
    options.on_page = [this](const router::SyncResult& page) { Show(page); };
    options.on_sent = [this](const router::Outgoing& message, const auto& sent) {
      if (sent.ok()) return;
      failed_ = true;
      Say(fmt::format("not sent: {}: {}", Printable(message.body), sent.status().ToString()));
    };
    return options;
  }
  void Show(const router::SyncResult& page) {
    for (const router::SyncedMessage& message : page.messages) {
      // It comes back to all devices. A recall of it is news.
      const bool is_typed = message.sender == self_ && typed_.contains(message.client_message);
      if (is_typed && !message.is_recall && !message.is_edit) continue;
      if (globals_.format == Format::kJson) {
        PrintJson(ToJson(message));
      } else {
        PrintLine(LineOf(message) + (late_.IsLate(message) ? kSentEarlier : ""));
      }
    }
    for (const core::Undelivered& notice : page.undelivered) SayUndelivered(notice);
  }

  const Globals& globals_;
  router::Client& client_;
  const Uin self_;
  router::Session session_;
  const bool chooses_;
  std::optional<router::AccountView> to_;
  StdinLines stdin_;
  std::set<core::ClientMessageId> typed_;  // here: nobody needs to see it again
  core::LateMessages late_;
  bool failed_ = false;
};

// The terminal is a device of the user, the same one whenever there is a chat on it. 0, which is no
// device, where no person types, or when it cannot be registered.
core::DeviceNumber RegisterTerminal(router::Client& client, Uin self) {
  const char* terminal = ::ttyname(STDIN_FILENO);
  if (terminal == nullptr) return {};
  std::string name = fmt::format("{} {}", terminal, WhoAsks());
  if (name.size() > core::kLabelBytesMax) name.resize(core::kLabelBytesMax);
  const uint64_t install = std::max<uint64_t>(1, XXH3_64bits(name.data(), name.size()));
  const auto device = client.RegisterDevice(self, install, name);
  if (device.ok()) return *device;
  Say(fmt::format("this terminal could not be registered as a device: {}",
                  device.status().ToString()));
  return {};
}

int RunChat(const Globals& globals, const Options& options) {
  if (!options.to.empty() && !options.group.empty()) {
    return PrintError("chat",
                      Status::BadRequest("name the conversation with one of --to and --group"));
  }
  const auto connection = ConnectCluster(globals, kTimeout, ConnectAs::kPerson);
  if (!connection.ok()) return PrintError("chat", connection.status());
  router::Client& client = *connection->client;
  const auto self = FindAccount(client, AccountKind::kUser, options.user);
  if (!self.ok()) return PrintError("chat", self.status());
  std::optional<router::AccountView> to;
  if (options.to.empty() && options.group.empty()) {
    Say(fmt::format("there is no recipient yet; {}", kHowToChoose));
  } else {
    const bool to_group = options.to.empty();
    const auto found = FindAccount(client, to_group ? AccountKind::kGroup : AccountKind::kUser,
                                   to_group ? options.group : options.to);
    if (!found.ok()) return PrintError("chat", found.status());
    to = *found;
  }
  Chat chat(globals, &client, self->uin, RegisterTerminal(client, self->uin), to);
  const Status status = chat.Run();
  if (!status.ok()) return PrintError("chat", status);
  return chat.failed() ? kExitFailed : kExitOk;
}

}  // namespace

void AddChat(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  flags::App* chat =
      line.Add(&line.app, "chat", "Send each line of stdin as a user, and print incoming messages",
               [&globals = line.globals, options] { return RunChat(globals, *options); });
  chat->example("homeport chat alice --to bob");
  chat->add_option("user", options->user, "The user to chat as")->required();
  chat->add_option("--to", options->to, "Send the lines to this user")->type_name("USER");
  chat->add_option("--group", options->group, "Send the lines to this group")->type_name("GROUP");
}

}  // namespace homeport::cli
