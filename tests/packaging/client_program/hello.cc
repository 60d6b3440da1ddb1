// Creates two users, sends a message from one to the other, and prints it when it arrives.
//
//   hello ENDPOINT  # The gateway of region sh.
#include <chrono>
#include <iostream>
#include <string>

#include "router/client/client.h"

namespace {

namespace core = homeport::core;
namespace router = homeport::router;

core::Status Hello(const std::string& endpoint) {
  router::ClientOptions options;
  options.gateways = {{.region = "sh", .endpoint = endpoint}};
  ASSIGN_OR_RETURN(auto client, router::Client::Connect(options));
  ASSIGN_OR_RETURN(auto sender, client->Create(core::AccountKind::kUser, "sender", "sh"));
  ASSIGN_OR_RETURN(auto receiver, client->Create(core::AccountKind::kUser, "receiver", "sh"));

  const core::ClientMessageId id = client->NewClientMessageId();
  RETURN_IF_ERROR(client->Send(sender.uin, id, receiver.uin, /*to_group=*/false, "hello").status());
  for (std::string token;;) {
    ASSIGN_OR_RETURN(auto page, client->Sync(receiver.uin, token, {}, std::chrono::seconds(5)));
    if (!page.messages.empty()) {
      std::cout << page.messages.front().sender_name << ": " << page.messages.front().body << "\n";
      return {};
    }
    token = page.snapshot;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const core::Status status = Hello(argv[1]);
  if (!status.ok()) std::cerr << status.ToString() << "\n";
  return status.ok() ? 0 : 1;
}
