// The crowd's operations over the C++ client.
#include <utility>

#include "bench/crowd/transport.h"

namespace homeport::bench {
namespace {

class ClientTransport final : public Transport {
 public:
  ClientTransport(std::unique_ptr<router::Client> client, const Population* people,
                  OnResponse on_response)
      : client_(std::move(client)), people_(*people), on_response_(std::move(on_response)) {}

  void Start(const Operation& operation, const std::string& text) override {
    if (!people_.tokens.empty()) client_->SetToken(people_.tokens[operation.user]);
    const core::Uin user = people_.users[operation.user];
    if (operation.kind == OperationKind::kSync) {
      return client_->SyncAsync(user, text, {}, {}, {}, [this, operation](const auto& page) {
        on_response_(operation, page.status(), page.ok() ? std::string_view(page->snapshot) : "");
      });
    }
    client_->SendAsync(
        user, core::ClientMessageId(operation.id), operation.to,
        operation.kind == OperationKind::kGroupSend, text,
        [this, operation](const auto& sent) { on_response_(operation, sent.status(), ""); });
  }
  core::Status Poll(core::Duration wait) override {
    client_->Poll(wait);
    return {};
  }

 private:
  const std::unique_ptr<router::Client> client_;
  const Population& people_;
  const OnResponse on_response_;
};

}  // namespace

core::Result<std::unique_ptr<Transport>> ConnectByClient(const CrowdOptions& options,
                                                         const Population* people,
                                                         Transport::OnResponse on_response) {
  const core::RegionConfig& region = options.config.regions[0];
  router::ClientOptions wanted;
  wanted.gateways = {{region.name, region.incarnation, region.gateway}};
  wanted.connect_timeout =
      std::exchange(wanted.timeout, std::chrono::milliseconds(options.timeout_ms));
  ASSIGN_OR_RETURN(auto client, router::Client::Connect(std::move(wanted)));
  return std::unique_ptr<Transport>(
      std::make_unique<ClientTransport>(std::move(client), people, std::move(on_response)));
}

}  // namespace homeport::bench
