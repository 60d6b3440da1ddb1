// homeport console: serves the operator's web page.
//
// Every user of the page acts with the credentials of the operator who started it. A secure
// cluster's console, and any that listens beyond the loopback interface, therefore requires an
// access key. Without a key, the Host header must name this machine, so that a web page elsewhere
// cannot reach the console through a DNS name of its own.

// Debian's build has this, and the linter does not get the flags of pkg-config.
#ifndef CPPHTTPLIB_OPENSSL_SUPPORT
#define CPPHTTPLIB_OPENSSL_SUPPORT
#endif
#include <fmt/format.h>
#include <httplib.h>
#include <openssl/crypto.h>

#include <cstdio>

#include "cli/common/verbs.h"
#include "cli/console/console_api.h"
#include "cli/console/embedded_files.h"
#include "core/config/addresses.h"
#include "core/input.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr size_t kConsoleRequestBytesMax = 16 << 10;
constexpr size_t kAccessKeyBytesMin = 16;
constexpr size_t kConsoleThreads = 16;
constexpr const char* kContentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

struct ConsoleOptions {
  std::string listen = "127.0.0.1:8080";
  ConsoleApiOptions api;
  std::string key_file;
  std::string tls_cert;
  std::string tls_key;
  std::string assets;
};

void SendJson(int status, const Json& json, httplib::Response* response) {
  response->status = status;
  response->set_content(core::ToText(json), "application/json");
}

void SendError(int status, const Status& why, httplib::Response* response) {
  SendJson(status, {{"error", core::CodeName(why.code())}, {"message", why.message()}}, response);
}

void SendResult(const Result<Json>& result, httplib::Response* response) {
  if (result.ok()) return SendJson(200, *result, response);
  const core::Code code = result.status().code();
  const bool is_denied = code == core::Code::kRefused || code == core::Code::kUnauthenticated;
  SendError(code == core::Code::kBadRequest ? 400
            : is_denied                     ? 403
                                            : 503,
            result.status(), response);
}

bool NamesThisMachine(const std::string& host) {
  std::optional<core::HostAndPort> where = core::SplitHostPort(host);
  if (!where) where = core::SplitHostPort(host + ":80");
  const bool is_literal =
      where && (where->host.find_first_not_of("0123456789.") == std::string::npos ||
                where->host == "::1" || where->host == "localhost");
  return is_literal && core::IsLoopbackHost(where->host);
}

// Sends the refusal and returns false unless the request may use the API.
bool Admit(const httplib::Request& request, const std::string& key, httplib::Response* response) {
  const std::string given = request.get_header_value("Authorization");
  const std::string wanted = "Bearer " + key;
  if (!key.empty() && (given.size() != wanted.size() ||
                       CRYPTO_memcmp(given.data(), wanted.data(), wanted.size()) != 0)) {
    SendError(401, {core::Code::kUnauthenticated, "open the link that `homeport console` printed"},
              response);
  } else if (key.empty() && !NamesThisMachine(request.get_header_value("Host"))) {
    SendError(403, Status::Refused("use the console at localhost, or give it --key-file"),
              response);
  } else if (request.method == "POST" &&
             !request.get_header_value("Content-Type").starts_with("application/json")) {
    // Another site's page cannot send this type without a permission that the console never gives.
    SendError(415, Status::BadRequest("the request must be application/json"), response);
  } else {
    return true;
  }
  return false;
}

void SendFile(const std::string& name, const std::string& assets, httplib::Response* response) {
  static const std::map<std::string, std::string> types = {{"html", "text/html"},
                                                           {"js", "text/javascript"},
                                                           {"css", "text/css"},
                                                           {"svg", "image/svg+xml"},
                                                           {"txt", "text/plain"}};
  const auto type = types.find(name.substr(name.rfind('.') + 1));
  std::optional<std::string> content(EmbeddedFile(name));
  if (!assets.empty()) {  // A file that the directory lacks, such as uPlot, comes from the program.
    const Result<std::string> read = core::ReadFile(assets + '/' + name);
    if (read.ok()) content = *read;
  }
  response->status = content && type != types.end() ? 200 : 404;
  if (response->status == 200) response->set_content(*content, type->second + "; charset=utf-8");
}

void AddRoutes(ConsoleApi* api, const std::string& key, const std::string& assets,
               httplib::Server* server) {
  using httplib::Request;
  using httplib::Response;
  server->set_default_headers({{"Content-Security-Policy", kContentSecurityPolicy},
                               {"X-Content-Type-Options", "nosniff"},
                               {"Referrer-Policy", "no-referrer"},
                               {"Cross-Origin-Resource-Policy", "same-origin"},
                               {"Cache-Control", "no-store"}});
  server->Get("/api/([a-z]{1,20})", [api, key](const Request& request, Response& response) {
    if (!Admit(request, key, &response)) return;
    SendResult(api->Get(request.matches[1], request.params), &response);
  });
  server->Post("/api/([a-z]{1,20})", [api, key](const Request& request, Response& response) {
    if (!Admit(request, key, &response)) return;
    SendResult(api->Post(request.matches[1], request.body), &response);
  });
  server->Get("/([A-Za-z][A-Za-z0-9_.-]{0,63})?",
              [assets](const Request& request, Response& response) {
                const std::string name = request.matches[1];
                SendFile(name.empty() ? "index.html" : name, assets, &response);
              });
}

Result<std::string> AccessKeyOf(const ConsoleOptions& options, bool is_needed) {
  if (options.key_file.empty()) {
    return is_needed ? fmt::format("{:016x}{:016x}", core::RandomBits(), core::RandomBits()) : "";
  }
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(options.key_file, 1 << 20));
  const std::vector<core::TextLine> lines = core::LinesOf(text);
  const std::string key(lines.size() == 1 ? core::Trimmed(lines.front().text) : "");
  if (key.size() >= kAccessKeyBytesMin && key.find_first_of("% ") == std::string::npos) return key;
  return Status::BadRequest(
      fmt::format("{}: expected one line with a key of at least {} characters, without % or spaces",
                  options.key_file, kAccessKeyBytesMin));
}

Result<std::unique_ptr<httplib::Server>> NewServer(const ConsoleOptions& options) {
  std::unique_ptr<httplib::Server> server =
      options.tls_cert.empty()
          ? std::make_unique<httplib::Server>()
          : std::make_unique<httplib::SSLServer>(options.tls_cert.c_str(), options.tls_key.c_str());
  if (!server->is_valid()) {
    return Status::BadRequest(fmt::format("{} and {} are not a readable certificate and its key",
                                          options.tls_cert, options.tls_key));
  }
  server->new_task_queue = [] { return new httplib::ThreadPool(kConsoleThreads); };
  server->set_payload_max_length(kConsoleRequestBytesMax);
  server->set_keep_alive_max_count(1);  // An idle browser must not hold the threads.
  // The library's default would let a second console share the port.
  server->set_socket_options([](int fd) {
    const int yes = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  });
  return server;
}

Status ServeConsole(const Globals& globals, const ConsoleOptions& options) {
  std::optional<core::HostAndPort> where = core::SplitHostPort(options.listen);
  if (!where) {
    return Status::BadRequest(fmt::format("--listen {}: expected HOST:PORT, as in 127.0.0.1:8080",
                                          Printable(options.listen)));
  }
  if (!options.api.prometheus.empty() && !core::IsPublicUrl(options.api.prometheus)) {
    return Status::BadRequest("--prometheus: expected a URL such as http://10.0.0.9:9090");
  }
  if (where->host == "*") where->host = "0.0.0.0";
  ASSIGN_OR_RETURN(const ClusterConfig config, LoadCluster(globals));
  const bool is_exposed = !core::IsLoopbackHost(where->host);
  ASSIGN_OR_RETURN(const std::string key,
                   AccessKeyOf(options, is_exposed || config.security.is_on()));
  ASSIGN_OR_RETURN(const auto server, NewServer(options));
  const int port = where->port == 0 ? server->bind_to_any_port(where->host) : where->port;
  if (port < 0 || (where->port != 0 && !server->bind_to_port(where->host, port))) {
    return Status::Io(fmt::format("cannot listen on {}; is the port in use?", options.listen));
  }
  where->port = static_cast<uint16_t>(port);
  ConsoleApi api(globals, config, options.api);
  AddRoutes(&api, key, options.assets, server.get());

  const std::string url =
      fmt::format("http{}://{}/{}", options.tls_cert.empty() ? "" : "s", core::JoinHostPort(*where),
                  key.empty() || !options.key_file.empty() ? "" : "#key=" + key);
  globals.format == Format::kJson ? PrintJson({{"url", url}}) : PrintLine(url);
  (void)std::fflush(stdout);
  if (is_exposed && options.tls_cert.empty()) {
    Say("warning: the access key crosses the network in clear text; use --tls-cert or an SSH "
        "tunnel");
  }
  return server->listen_after_bind() ? Status()
                                     : Status::Io("the console cannot accept connections");
}

}  // namespace

void AddConsole(CommandLine& line) {
  const Globals& globals = line.globals;
  const auto options = std::make_shared<ConsoleOptions>();
  flags::App* console = line.Add(&line.app, "console", "Serve a web page for the operator on call",
                                 [&globals, options] {
                                   const Status served = ServeConsole(globals, *options);
                                   return served.ok() ? kExitOk : PrintError("console", served);
                                 });
  console->example("homeport console --listen 127.0.0.1:8080 --data ./cluster");
  console->add_option("--listen", options->listen, "The address to serve; port 0 picks a free one")
      ->capture_default_str()
      ->type_name("HOST:PORT");
  console
      ->add_option("--prometheus", options->api.prometheus,
                   "A Prometheus server, for curves of more than an hour")
      ->type_name("URL");
  console->add_option("--backups", options->api.backups, "The directory of the backups to list")
      ->type_name("DIR");
  console->add_flag("--read-only", options->api.is_read_only, "Offer no actions");
  console->add_option("--key-file", options->key_file, "Require the access key in this file")
      ->type_name("FILE");
  flags::Option* cert =
      console->add_option("--tls-cert", options->tls_cert, "Serve HTTPS with this certificate");
  flags::Option* key = console->add_option("--tls-key", options->tls_key, "The certificate's key");
  cert->type_name("FILE")->needs(key);
  key->type_name("FILE")->needs(cert);
  console
      ->add_option("--assets", options->assets,
                   "Serve the page from this directory, to work on it without a build")
      ->type_name("DIR");
}

}  // namespace homeport::cli
