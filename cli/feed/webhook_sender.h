// WebhookSender posts events to one target in the Standard Webhooks format, over one connection.
#pragma once

#include <memory>
#include "cli/feed/webhook_config.h"
#include "core/json.h"
#include "core/time.h"

namespace homeport::cli {

class WebhookSender {
 public:
  explicit WebhookSender(WebhookTarget target);

  // Tries until the target accepts the event or the attempts are used up, and then returns ok.
  // Returns kRefused if the target responds with 410, and kUnavailable after a signal.
  core::Status Deliver(const core::Json& event);

 private:
  struct Outcome {
    int64_t http_status = 0;  // 0 if there was no response.
    std::string text;
    core::Duration retry_after{0};
  };
  Outcome Post(const std::string& id, const std::string& body);

  const WebhookTarget target_;
  const std::unique_ptr<void, void (*)(void*)> curl_;
};

}  // namespace homeport::cli
