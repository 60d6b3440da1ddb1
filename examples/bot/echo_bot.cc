// A bot that repeats every direct message to its sender, written with coroutines.
//
//   echo-bot tcp://127.0.0.1:7101 NAME
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <iostream>

#include "router/client/asio_client.h"

namespace {

namespace asio = boost::asio;
namespace core = homeport::core;
namespace router = homeport::router;

bool NeedsReply(const router::SyncedMessage& message, core::Uin bot) {
  return message.sender != bot && message.group == core::Uin() && !message.is_edit &&
         !message.is_recall && !message.recalled;
}

asio::awaitable<core::Status> Reply(router::AsioClient& client, core::Uin bot,
                                    const router::SyncedMessage& message) {
  // The reply's id comes from the message, so the bot replies once even if it is restarted.
  const core::ClientMessageId id(message.id.value());
  const std::string text = "You said: " + message.body;
  const auto sent = co_await client.Send(bot, id, message.sender, /*to_group=*/false, text);
  if (!sent.ok()) co_return sent.status();
  const core::ChangeCommand read =
      core::MarkRead{bot, message.sender, {message.epoch, core::Version(message.version)}};
  const auto marked = co_await client.Change(read);
  co_return marked.status();
}

asio::awaitable<core::Status> Serve(router::AsioClient& client, core::Uin bot,
                                    core::DeviceNumber device) {
  std::string token;
  while (true) {
    const auto page = co_await client.Sync(bot, token, {}, std::chrono::seconds(25), device);
    if (!page.ok() && core::IsNotNow(page.status().code())) continue;
    if (!page.ok()) co_return page.status();
    for (const router::SyncedMessage& message : page->messages) {
      if (!NeedsReply(message, bot)) continue;
      core::Status replied = co_await Reply(client, bot, message);
      while (core::IsNotNow(replied.code())) replied = co_await Reply(client, bot, message);
      if (!replied.ok()) std::cerr << "no reply: " << replied.ToString() << '\n';
    }
    token = page->snapshot;
  }
}

core::Status Run(const std::string& gateway, const std::string& name) {
  router::ClientOptions options;
  options.gateways = {{"", {}, gateway}};
  ASSIGN_OR_RETURN(auto connected, router::Client::Connect(options));
  ASSIGN_OR_RETURN(const auto bot, connected->Find(core::AccountKind::kUser, name));
  if (!bot) return core::Status::BadRequest("create the user first: homeport user create " + name);
  ASSIGN_OR_RETURN(const auto device, connected->RegisterDevice(bot->uin, 1, "echo-bot"));

  asio::io_context io;
  router::AsioClient client(io.get_executor(), std::move(connected));
  core::Status ended;
  asio::co_spawn(io, Serve(client, bot->uin, device),
                 [&](const std::exception_ptr& thrown, core::Status why) {
                   if (thrown) std::rethrow_exception(thrown);
                   ended = std::move(why);
                 });
  io.run();
  return ended;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: echo-bot GATEWAY NAME\n";
    return 2;
  }
  std::cerr << Run(argv[1], argv[2]).ToString() << '\n';
  return 1;
}
