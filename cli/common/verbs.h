// Verbs: each adds its commands to the command line and, when one is named, sets what is to be
// done.
#pragma once

#include <functional>
#include <string>

#include "cli/common/cluster.h"
#include "core/flags/flags.h"

namespace homeport::cli {

struct CommandLine {
  flags::App app;
  Globals globals;
  std::function<int()> action;  // of the named command; answers the exit code

  // A command of one `parent`, with `action` called after the whole line is read.
  flags::App* Add(flags::App* parent, const std::string& name, const std::string& help,
                  std::function<int()> act);
  // A noun that needs a verb after it.
  flags::App* AddNoun(const std::string& name, const std::string& help);
};

inline constexpr int kExitOk = 0;
inline constexpr int kExitFailed = 1;  // a failure without a code; `verify`: regions differ
inline constexpr int kExitUsage = 2;   // the command line
// homeportd exits with this code if its process is no longer part of the cluster.
inline constexpr int kExitNotInCluster = 78;

void AddUp(CommandLine& line);  // init, up, down
void AddStatus(CommandLine& line);
void AddUser(CommandLine& line);
void AddMigrate(CommandLine& line, flags::App* noun);
void AddContact(CommandLine& line);
void AddDevice(CommandLine& line);
void AddGroup(CommandLine& line);
void AddSend(CommandLine& line);  // and recall
void AddSync(CommandLine& line);  // and read
void AddRegion(CommandLine& line);
void AddRegionAdd(CommandLine& line, flags::App* region);
void AddRegionMake(CommandLine& line, flags::App* region);
void AddRegionKill(CommandLine& line, flags::App* region);  // and start
void AddFailover(CommandLine& line, flags::App* region);
void AddRejoin(CommandLine& line, flags::App* region);  // and failback
void AddNode(CommandLine& line);
void AddZone(CommandLine& line);
void AddConflict(CommandLine& line);
void AddHistory(CommandLine& line);
void AddRecord(CommandLine& line);
void AddName(CommandLine& line);
void AddId(CommandLine& line);
void AddChat(CommandLine& line);
void AddImport(CommandLine& line);
void AddVerify(CommandLine& line);
void AddCoordination(CommandLine& line);  // status, list
void AddQueue(CommandLine& line);
void AddQueueVerify(CommandLine& line, flags::App* noun);
void AddBench(CommandLine& line);
void AddNamesBench(CommandLine& line, flags::App* noun);
void AddCrowdBench(CommandLine& line, flags::App* noun);
void AddIdsBench(CommandLine& line, flags::App* noun);
void AddOutageBench(CommandLine& line, flags::App* noun);
void AddCert(CommandLine& line);
void AddToken(CommandLine& line);
void AddUserRevoke(CommandLine& line, flags::App* noun);
void AddAudit(CommandLine& line);
void AddClusterPlan(CommandLine& line);  // And cluster apply.
void AddHost(CommandLine& line);
void AddConfig(CommandLine& line);
void AddRegionRemove(CommandLine& line, flags::App* region);
void AddBackup(CommandLine& line);
void AddUpgrade(CommandLine& line);
void AddConsole(CommandLine& line);
void AddConversation(CommandLine& line);
void AddUserData(CommandLine& line, flags::App* user);  // groups, presence and export
void AddDelete(CommandLine& line, flags::App* noun, core::AccountKind kind);
void AddFeed(CommandLine& line);
void AddDemo(CommandLine& line);

}  // namespace homeport::cli
