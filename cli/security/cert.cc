// homeport cert create | issue | renew | add-ca | retire-ca | deny | list.
#include <fmt/format.h>

#include "cli/common/credentials.h"
#include "cli/common/verbs.h"
#include "cli/security/cert_store.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr uint32_t kLifetimeDaysMax = 3650;
constexpr size_t kShownFingerprintDigits = 16;

struct CertOptions {
  uint32_t days = kCertificateLifetime.count();
  bool token_key = false;
  std::string name;
  std::string role;
  std::string region;
  std::vector<std::string> hosts;
  bool bodies = false;
  std::string out;
  std::string denied;

  std::chrono::seconds lifetime() const { return std::chrono::days(days); }
};

struct CertCommand {
  const Globals& globals;
  const CertOptions& options;
  const ClusterConfig& config;
  const CertStore store{config};

  void PrintWritten(const std::vector<std::string>& files) const {
    if (globals.format == Format::kJson) return PrintJson({{"written", files}});
    for (const std::string& file : files) PrintLine(file);
    if (files.empty()) Say("nothing had to be written");
  }

  Status Create() const {
    ASSIGN_OR_RETURN(auto written, store.CreateMissing(options.lifetime()));
    if (options.token_key) {
      RETURN_IF_ERROR(store.CreateTokenKey());
      written.push_back(store.directory() + '/' + kTokenKeysFile);
    }
    PrintWritten(written);
    Say("Each host needs ca.crt, and the .crt and .key of its own processes. Keep ca.key and "
        "admin.key off the hosts.");
    return {};
  }

  Status Issue() const {
    core::PeerIdentity identity{config.cluster, "",
                                core::ParseRole(options.role).value_or(core::Role::kViewer),
                                options.name, options.bodies};
    if (!options.region.empty()) {
      RETURN_IF_ERROR(CheckRegion(config, options.region));
      identity.region = identity.role == core::Role::kGateway
                            ? options.region
                            : config.FindRegion(options.region)->DirectoryName();
    }
    const std::string stem =
        (options.out.empty() ? store.directory() : AbsolutePath(options.out)) + '/' + options.name;
    if (core::Exists(stem + ".crt") || core::Exists(stem + ".key")) {
      return Status::BadRequest(
          fmt::format("{}.crt or its key exists; remove both, or use `homeport cert renew`", stem));
    }
    if (!options.out.empty()) RETURN_IF_ERROR(core::MakeDirectories(AbsolutePath(options.out)));
    RETURN_IF_ERROR(store.Issue(stem, identity, options.hosts, options.lifetime()));
    PrintWritten({stem + ".crt", stem + ".key"});
    return {};
  }

  Status Renew() const {
    ASSIGN_OR_RETURN(const auto written, store.Renew(options.lifetime()));
    PrintWritten(written);
    return {};
  }

  Status AddCa() const {
    RETURN_IF_ERROR(store.AddAuthority());
    PrintWritten({store.directory() + "/ca.crt", store.directory() + "/ca.key"});
    Say("Give ca.crt to every host and client. Then run `homeport cert renew`.");
    return {};
  }

  Status RetireCa() const {
    ASSIGN_OR_RETURN(const size_t retired, store.RetireOldAuthorities());
    if (globals.format == Format::kJson) PrintJson({{"retired", retired}});
    Say(fmt::format("CAs retired: {}. Give ca.crt to every host and client.", retired));
    return {};
  }

  Status Deny() const {
    ASSIGN_OR_RETURN(const std::string entry, store.Deny(options.denied));
    if (globals.format == Format::kJson) PrintJson({{"denied", entry.substr(0, entry.find(' '))}});
    Say(fmt::format("Added to {}/denied.txt. Give that file to every host.", store.directory()));
    return {};
  }

  Status List() const {
    ASSIGN_OR_RETURN(const auto entries, store.List());
    Json list = Json::array();
    Table table({"FILE", "IDENTITY", "EXPIRES", "FINGERPRINT"});
    for (const CertStore::Entry& entry : entries) {
      const core::CertificateInfo& one = entry.certificate;
      const std::string identity = one.identity ? core::FormatIdentity(*one.identity) : "";
      list.push_back({{"file", entry.file},
                      {"identity", one.identity ? Json(identity) : Json(nullptr)},
                      {"is_ca", one.is_ca},
                      {"hosts", one.hosts},
                      {"expires_at", FormatTime(one.expires_at.count())},
                      {"fingerprint", one.fingerprint}});
      table.Add({Printable(entry.file), one.is_ca ? "(CA)" : identity,
                 FormatTime(one.expires_at.count()),
                 one.fingerprint.substr(0, kShownFingerprintDigits) + "..."});
    }
    globals.format == Format::kJson ? PrintJson({{"certificates", list}}) : table.Print();
    return {};
  }
};

}  // namespace

void AddCert(CommandLine& line) {
  const auto options = std::make_shared<CertOptions>();
  flags::App* noun = line.AddNoun("cert", "Create, renew and deny certificates");
  const auto add = [&](const std::string& verb, const char* help, const char* arguments,
                       Status (CertCommand::*act)() const) {
    const auto run = [&globals = line.globals, options, verb, act] {
      const Result<ClusterConfig> config = LoadConfigOnly(globals);
      const Status done =
          config.ok() ? (CertCommand{globals, *options, *config}.*act)() : config.status();
      return done.ok() ? kExitOk : PrintError("cert " + verb, done, "see docs/operate/security.md");
    };
    return line.Add(noun, verb, help, run)->example("homeport cert " + verb + arguments);
  };
  flags::App* create = add("create", "Create the CA and every certificate that is missing", "",
                           &CertCommand::Create);
  create->add_flag("--token-key", options->token_key, "Also create a key for `homeport token`");
  flags::App* issue = add("issue", "Issue a certificate to a person or a program",
                          " ann --role operator --out ./ann", &CertCommand::Issue);
  issue->add_option("name", options->name, "The holder's name, which the audit log shows")
      ->required();
  issue->add_option("--role", options->role, "What the holder may do")
      ->required()
      ->check(flags::IsMember(core::RoleNames()));
  issue->add_option("--region", options->region, "The region of a process, a writer or a reader")
      ->type_name("REGION");
  issue->add_option("--host", options->hosts, "A host name or address of a server")
      ->type_name("HOST");
  issue->add_flag("--bodies", options->bodies, "Let this person read message bodies and records");
  issue->add_option("--out", options->out, "Write here instead of into the cluster's directory")
      ->type_name("DIR");
  flags::App* renew =
      add("renew", "Replace every certificate in the directory", "", &CertCommand::Renew);
  for (flags::App* command : {create, issue, renew}) {
    command->add_option("--days", options->days, "How long new certificates are valid")
        ->check(flags::Range(uint32_t{1}, kLifetimeDaysMax))
        ->capture_default_str();
  }
  add("add-ca", "Trust a new CA beside the old one, and sign with it", "", &CertCommand::AddCa);
  add("retire-ca", "Stop trusting every CA but the newest", "", &CertCommand::RetireCa);
  add("deny", "Stop trusting a certificate, and end its connections", " ./ann/ann.crt",
      &CertCommand::Deny)
      ->add_option("certificate", options->denied,
                   "Its file, its fingerprint or its identity's URI")
      ->required();
  add("list", "List the certificates and when they expire", "", &CertCommand::List);
}

}  // namespace homeport::cli
