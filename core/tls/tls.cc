#include "core/tls/tls.h"

#include <utility>
#include <vector>

#include "core/io/files.h"
#include "core/io/log.h"
#include "core/tls/tls_material.h"

namespace homeport::core {
namespace {

constexpr Duration kReloadEvery = std::chrono::seconds(1);
constexpr size_t kFailuresMax = 4096;

struct OpenTls {
  std::mutex mutex;
  std::vector<std::weak_ptr<Tls>> all;
};

OpenTls& Opened() {
  static auto* const opened = new OpenTls;  // Threads may use it while the process exits.
  return *opened;
}

// Returns `present` if the files have not changed.
Result<std::shared_ptr<const TlsMaterial>> LoadMaterial(
    const TlsOptions& options, const std::shared_ptr<const TlsMaterial>& present) {
  ASSIGN_OR_RETURN(TlsTexts texts, ReadTlsTexts(options.files));
  if (present == nullptr) return TlsMaterial::Parse(options, std::move(texts));
  if (texts == present->texts) return present;
  ASSIGN_OR_RETURN(auto loaded, TlsMaterial::Parse(options, std::move(texts)));
  const std::optional<PeerIdentity>& was = present->identity;
  const std::optional<PeerIdentity>& is = loaded->identity;
  if (was && is && IsServerRole(was->role) &&
      (is->role != was->role || is->region != was->region)) {
    return Status::BadRequest(options.files.cert + " is now for another role or region");
  }
  return loaded;
}

// A bad certificate must not keep a new deny list from taking effect.
std::shared_ptr<const TlsMaterial> WithNewDenyList(
    const TlsOptions& options, const std::shared_ptr<const TlsMaterial>& present) {
  constexpr uint64_t kDenyListBytesMax = 4 << 20;
  const Result<std::string> text = ReadTextFile(options.files.denied, kDenyListBytesMax);
  if (!text.ok() || *text == present->texts.denied) return present;
  Result<DenyList> denied = DenyList::Parse(*text, options.files.denied);
  if (!denied.ok()) return present;
  SSL_CTX_up_ref(present->context.get());
  auto material = std::make_shared<TlsMaterial>(TlsMaterial{
      present->texts, decltype(present->context)(present->context.get()), std::move(denied).value(),
      present->cluster, present->identity, present->figures});
  material->texts.denied = *text;
  return material;
}

}  // namespace

Result<std::shared_ptr<Tls>> Tls::Open(TlsOptions options) {
  ASSIGN_OR_RETURN(auto material, LoadMaterial(options, nullptr));
  auto tls = std::make_shared<Tls>(std::move(options), std::move(material));
  const std::lock_guard lock(Opened().mutex);
  std::erase_if(Opened().all, [](const std::weak_ptr<Tls>& one) { return one.expired(); });
  Opened().all.push_back(tls);
  return tls;
}

Tls::Tls(TlsOptions options, std::shared_ptr<const TlsMaterial> material)
    : options_(std::move(options)), material_(std::move(material)) {}

void Tls::ReloadAll() {
  std::vector<std::weak_ptr<Tls>> all;
  {
    const std::lock_guard lock(Opened().mutex);
    all = Opened().all;
  }
  for (const std::weak_ptr<Tls>& weak : all) {
    if (const std::shared_ptr<Tls> tls = weak.lock()) tls->Reload();
  }
}

void Tls::Reload() {
  const std::lock_guard reloading(reloading_);
  const std::shared_ptr<const TlsMaterial> present = material();
  const auto loaded = LoadMaterial(options_, present);
  const auto used = loaded.ok() ? *loaded : WithNewDenyList(options_, present);
  const bool is_new = used != present;
  bool is_new_failure = false;
  {
    const std::lock_guard lock(mutex_);
    const std::string& failure = loaded.status().message();
    is_new_failure = std::exchange(reload_failure_, failure) != failure && !loaded.ok();
    if (is_new) material_ = used;
  }
  if (is_new_failure) LogWarn("tls_not_reloaded", {{"why", loaded.status().message()}});
  if (!is_new) return;
  ++generation_;
  LogInfo("tls_reloaded", {{"certificate", options_.files.cert}, {"ca", options_.files.ca}});
}

void Tls::ReloadIfDue(Instant now) {
  {
    const std::lock_guard lock(mutex_);
    if (now < reload_at_) return;
    reload_at_ = now + kReloadEvery;
  }
  Reload();
}

std::optional<PeerIdentity> Tls::identity() const {
  return material()->identity;
}

TlsFigures Tls::figures() const {
  const std::lock_guard lock(mutex_);
  TlsFigures figures = material_->figures;
  figures.has_bad_files = !reload_failure_.empty();
  return figures;
}

std::shared_ptr<const TlsMaterial> Tls::material() const {
  const std::lock_guard lock(mutex_);
  return material_;
}

void Tls::NoteConnection(const std::string& endpoint, const std::string& failure) {
  {
    const std::lock_guard lock(mutex_);
    if (failure.empty()) {
      failures_.erase(endpoint);
      return;
    }
    if (failures_.size() >= kFailuresMax) failures_.clear();
    if (std::exchange(failures_[endpoint], failure) == failure) return;
  }
  LogWarn("tls_failed", {{"endpoint", endpoint}, {"why", failure}});
}

std::string Tls::FailureAt(const std::string& endpoint) const {
  const std::lock_guard lock(mutex_);
  const auto found = failures_.find(endpoint);
  return found != failures_.end() ? found->second : "";
}

}  // namespace homeport::core
