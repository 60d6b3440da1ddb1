// The simulated world in which the tests of regions with nodes run. See docs/internals/testing.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "router/tests/nodes/node_set.h"

namespace homeport::router {

// A world whose first `with_nodes` regions have three nodes each. The others are one daemon.
struct NodeWorld {
  NodeWorld(const replicator::WorldOptions& options, size_t with_nodes, const NodeSetOptions& nodes)
      : world(
            options,
            [&](replicator::World* in, size_t region) -> std::unique_ptr<replicator::RegionDriver> {
              if (region >= with_nodes) return nullptr;
              auto set = std::make_unique<NodeSet>(in, region, nodes);
              sets.push_back(set.get());
              return set;
            }) {}

  void SetZoneLost(NodeSet* set, size_t zone, bool is_lost, bool is_noticed = false) {
    is_lost ? set->Crash(zone, is_noticed) : set->StartNode(zone);
    for (size_t replica = zone; replica < world.replicas(); replica += NodeSet::kZones) {
      if (is_lost) world.CrashReplica(set->region(), replica);
      if (!is_lost && world.Runs(set->region())) world.StartReplica(set->region(), replica);
    }
  }
  std::string Describe() const {
    std::string text = world.violations().empty() ? "" : world.violations()[0] + "\n";
    for (const NodeSet* set : sets) text += set->Describe();
    return text;
  }

  std::vector<NodeSet*> sets;
  replicator::World world;
};

// Runs one world with random faults, and reports to the current test.
void RunRandomNodes(uint64_t seed);

}  // namespace homeport::router
