#include "daemon/region/relay_fetcher.h"

#include <utility>

#include "core/io/files.h"
#include "core/io/log.h"
#include "quorum_queue/protocol/codec.h"
#include "quorum_queue/replica/log_record.h"
#include "router/wire/sealed_identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

using core::Instant;
using core::Result;
using core::Status;
using quorum_queue::EntryRun;
using replicator::RelayFetched;

namespace {

constexpr core::Duration kAnswerTimeout = std::chrono::seconds(3);

}  // namespace

Result<EntryRun> RunOfRelayAnswer(const RelayEntriesAnswer& answer, core::StreamId stream,
                                  core::Seq from) {
  if (answer.record.empty()) return EntryRun();
  ASSIGN_OR_RETURN(const quorum_queue::LogRecord record,
                   quorum_queue::DecodeLogRecord(answer.record, answer.body.size()));
  const auto* relay = std::get_if<quorum_queue::Relay>(&record);
  if (relay == nullptr || relay->stream != stream || relay->run.empty() ||
      relay->run.first != from) {
    return Status::Corrupt("received relay log entries that were not requested");
  }
  if (quorum_queue::BodyChecksum(answer.body) != relay->run.checksum) {
    return Status::Corrupt("received relay log entries with a wrong checksum");
  }
  EntryRun run = relay->run;
  run.body = core::SharedBytes(answer.body);
  return run;
}

RelayFetcher::RelayFetcher(core::Context& context, const core::ClusterConfig* config,
                           core::Incarnation self)
    : context_(context),
      config_(config),
      self_(self),
      key_(core::SnapshotKey::FromSecret(config->secret)) {}

bool RelayFetcher::Ask(Instant now, const replicator::FetchRelay& wanted) {
  const uint64_t number = ++last_number_;
  questions_.emplace(number, Question{wanted, now + kAnswerTimeout});
  const core::RegionConfig* region = config_->FindRegion(wanted.at);
  if (region == nullptr) return false;  // its time will be over
  const bool is_new = !links_.contains(wanted.at);
  if (is_new) {
    RegionLinkOptions link = LinkBetween(*config_, config_->FindRegion(self_)->name, *region);
    link.new_identity = SealedIdentities(key_, SealedRole::kOperator);
    link.watch = [this](core::DealerSocket& socket, core::Reconnects& reconnects) {
      if (poller_ != nullptr) WatchWith(poller_)(socket, reconnects);
    };
    auto connected = RegionLink::Connect(context_, std::move(link));
    if (!connected.ok()) {
      core::LogWarn("relay_not_asked",
                    {{"region", region->name}, {"why", connected.status().message()}});
      return false;
    }
    links_[wanted.at] = std::move(connected).value();
  }
  Send(number, wanted);
  return is_new;
}

void RelayFetcher::Send(uint64_t number, const replicator::FetchRelay& wanted) {
  links_.at(wanted.at)->Send(
      core::SharedBytes(EncodeRequest(number, RelayEntriesRequest{wanted.stream, wanted.from})));
}

void RelayFetcher::AddTo(core::Poller* poller) const {
  for (const auto& [region, link] : links_) link->AddTo(poller);
}

void RelayFetcher::KeepAddingTo(core::Poller* poller) {
  poller_ = poller;
  AddTo(poller);
}

std::vector<RelayFetched> RelayFetcher::Take(Instant now) {
  std::vector<RelayFetched> fetched;
  core::SharedBytes bytes;
  for (const auto& [region, link] : links_) {
    while (link->Receive(&bytes)) {
      const Result<Response> response = DecodeResponse(bytes.view());
      if (!response.ok()) continue;
      const auto question = questions_.find(response->number);
      if (question == questions_.end() || question->second.wanted.at != region) continue;
      const replicator::FetchRelay wanted = question->second.wanted;
      questions_.erase(question);
      RelayFetched& one = fetched.emplace_back(RelayFetched{wanted.stream, wanted.from, {}});
      const auto* entries = std::get_if<RelayEntriesAnswer>(&response->body);
      if (entries == nullptr) continue;
      Result<EntryRun> run = RunOfRelayAnswer(*entries, wanted.stream, wanted.from);
      if (run.ok()) {
        one.run = std::move(run).value();
      } else {
        core::LogWarn("relay_entries_refused", {{"why", run.status().message()}});
      }
    }
    if (!link->Turn().is_rerouted) continue;
    for (const auto& [number, question] : questions_) {
      if (question.wanted.at == region) Send(number, question.wanted);
    }
  }
  while (!questions_.empty() && questions_.begin()->second.deadline <= now) {
    const replicator::FetchRelay& wanted = questions_.begin()->second.wanted;
    fetched.push_back({wanted.stream, wanted.from, {}});
    questions_.erase(questions_.begin());
  }
  return fetched;
}

std::optional<Instant> RelayFetcher::NextDeadline() const {
  if (questions_.empty()) return std::nullopt;
  return questions_.begin()->second.deadline;
}

}  // namespace homeport::router
