// Observer reads what users see through the gateways, and has the model judge it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "router/tests/model/chat_model.h"
#include "router/tests/model/sim_cluster.h"

namespace homeport::router {

class Observer {
 public:
  // `when_stuck` is as in SimCluster::Call.
  Observer(SimCluster* cluster, model::ChatModel* model, std::function<void()> when_stuck)
      : cluster_(*cluster), model_(*model), when_stuck_(std::move(when_stuck)) {}

  // Brings the user's device up to date.
  void SyncDevice(model::Id user) { Sync(user, &devices_[user]); }
  // Checks that the actor sees the command that has just been acknowledged.
  void CheckOwnWrite(const model::Command& command);
  std::set<model::Cell> Conflicts();
  // The cluster must be settled, with all tails reconciled.
  void CheckAll(const std::vector<model::Id>& users, const std::vector<model::Id>& groups);

 private:
  struct Device {
    std::string token;
    model::Messages messages;
    std::map<model::Id, core::Stamp> revisions;
    std::set<model::Id> recalled;
    std::set<std::pair<model::Id, model::Text>> ever_seen;
    std::map<model::Id, int> deliveries;
    std::map<model::Id, bool> blocks;
  };

  // Returns nullopt if the request is refused.
  template <class Answer>
  std::optional<Answer> Read(model::Id account, const RequestBody& request);
  // Returns false if the user does not exist.
  bool Sync(model::Id user, Device* device);
  model::Messages History(model::Id user, model::Id with);
  void CheckGroups(model::Id user, const std::vector<model::Id>& groups);
  void CheckViews(model::Id user);
  void CheckExport(model::Id user);
  void CheckTyping(model::Id group);
  void CheckFeed();

  SimCluster& cluster_;
  model::ChatModel& model_;
  const std::function<void()> when_stuck_;
  std::map<model::Id, Device> devices_;
};

}  // namespace homeport::router
