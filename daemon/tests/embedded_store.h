// EmbeddedStore runs a coordination store on a thread, in a temporary directory of its own.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "coordination/backends/coordination_server.h"
#include "core/config/config.h"
#include "quorum_queue/tests/temp_dir.h"

namespace homeport::router {

class EmbeddedStore {
 public:
  static constexpr const char* kCluster = "c0ffee";

  // `context` must outlive it.
  explicit EmbeddedStore(core::Context& context) : context_(context) {
    EXPECT_TRUE(coordination::FormatCoordination(path_, kCluster).ok());
    Start();
  }
  ~EmbeddedStore() { Stop(); }
  EmbeddedStore(const EmbeddedStore&) = delete;
  EmbeddedStore& operator=(const EmbeddedStore&) = delete;

  // After Stop, the store returns with the same rows and the same address.
  void Start() {
    auto server = coordination::CoordinationServer::Open(
        context_, {.dir = path_, .endpoint = endpoint_, .cluster = kCluster});
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = std::move(server).value();
    endpoint_ = server_->endpoint();
    stop_ = false;
    thread_ = std::thread([this] { EXPECT_TRUE(server_->Run(stop_).ok()); });
  }
  void Stop() {
    stop_ = true;
    if (thread_.joinable()) thread_.join();
    server_.reset();
  }
  core::CoordinationConfig Config() const {
    core::CoordinationConfig config;
    config.kind = core::CoordinationKind::kEmbedded;
    config.endpoints = {endpoint_};
    return config;
  }

 private:
  core::Context& context_;
  const quorum_queue::TempDir dir_;
  const std::string path_ = dir_.path() + "/coordination";
  std::string endpoint_ = "tcp://127.0.0.1:0";
  std::atomic<bool> stop_ = false;
  std::unique_ptr<coordination::CoordinationServer> server_;
  std::thread thread_;
};

}  // namespace homeport::router
