// ChatReads builds the responses to chat requests from applied rows. Not thread safe.
#pragma once

#include "core/messaging/query/visibility.h"
#include "core/messaging/views/conversation_index.h"
#include "router/directory/local_reads.h"
#include "router/requests/signal_board.h"

namespace homeport::router {

class ChatReads {
 public:
  // All must outlive it.
  ChatReads(const core::ClusterConfig* config, const core::StoreView* store,
            const LocalReads* reads);

  // These return kBadRequest for a bad cursor, and kTooLarge for a limit above the maximum.
  core::Result<ConversationsPage> Read(const ConversationsRequest& request,
                                       const core::ConversationIndex& index) const;
  core::Result<HistoryPage> Read(const HistoryRequest& request,
                                 const core::ConversationIndex& index) const;
  core::Result<GroupsPage> Read(const GroupsRequest& request) const;
  core::Result<ExportPage> Read(const ExportRequest& request) const;
  core::Result<FeedPage> Read(const FeedRequest& request) const;

  // Returns kRefused unless the user is a member of the group.
  core::Status CheckMember(core::Uin group, core::Uin user) const;
  Signals SignalsOfUser(const SignalsRequest& request, const SignalBoard& board,
                        bool is_online) const;
  core::Result<Signals> SignalsOfGroup(const SignalsRequest& request,
                                       const SignalBoard& board) const;

 private:
  Signals Describe(bool is_online, const std::vector<core::Uin>& typists) const;

  const core::ClusterConfig& config_;
  const core::StoreView& store_;
  const LocalReads& reads_;
  const core::SyncContext context_;
  const core::Visibility visibility_{&store_, config_.shards};
};

}  // namespace homeport::router
