#include "core/tls/tls_session.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>
#include <utility>

#include "core/check.h"
#include "core/tls/tls_material.h"

namespace homeport::core {
namespace {

constexpr size_t kHandshakeBytesMax = 64 << 10;

TlsSession::Buffers& BuffersOf(BIO* bio) {
  return *static_cast<TlsSession::Buffers*>(BIO_get_data(bio));
}

int ReadBuffer(BIO* bio, char* into, size_t size, size_t* taken) {
  std::string_view& in = BuffersOf(bio).in;
  BIO_clear_retry_flags(bio);
  *taken = in.copy(into, size);
  in.remove_prefix(*taken);
  if (*taken > 0) return 1;
  BIO_set_retry_read(bio);
  return 0;
}

int WriteBuffer(BIO* bio, const char* bytes, size_t size, size_t* written) {
  BuffersOf(bio).out->append(bytes, size);
  *written = size;
  return 1;
}

long ControlBuffer(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

// OpenSSL's own memory BIO would copy every byte once more, and keep its largest buffer.
const BIO_METHOD* BufferMethod() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "homeport");
    CHECK(made != nullptr, "out of memory");
    BIO_meth_set_read_ex(made, ReadBuffer);
    BIO_meth_set_write_ex(made, WriteBuffer);
    BIO_meth_set_ctrl(made, ControlBuffer);
    return made;
  }();
  return method;
}

// A region that rejoins, such as "sh", serves clients at its old addresses as "sh-4".
bool IsLaterIncarnation(std::string_view name, const std::string& region) {
  return name.size() > region.size() + 1 && name.starts_with(region + '-') &&
         name.find_first_not_of("0123456789", region.size() + 1) == std::string_view::npos;
}

bool HasKind(const PeerIdentity& server, ExpectedPeer::Kind kind,
             const std::optional<PeerIdentity>& own) {
  switch (kind) {
    case ExpectedPeer::Kind::kAnyServer:
      return IsServerRole(server.role);
    case ExpectedPeer::Kind::kGateway:
      // The cluster's own processes never go through a stateless gateway, and must not trust one.
      return server.role == Role::kNode ||
             (server.role == Role::kGateway && !(own && IsServerRole(own->role)));
    case ExpectedPeer::Kind::kReplica:
      return server.role == Role::kReplica;
    case ExpectedPeer::Kind::kCoordinator:
      return server.role == Role::kCoordinator;
  }
  return false;
}

}  // namespace

TlsSession::TlsSession(std::shared_ptr<Tls> tls)
    : tls_(std::move(tls)),
      generation_(tls_->generation()),
      material_(tls_->material()),
      ssl_(SSL_new(material_->context.get())) {
  BIO* const bio = BIO_new(BufferMethod());
  CHECK(ssl_ != nullptr && bio != nullptr, "out of memory");
  BIO_set_data(bio, &buffers_);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_ex_data(ssl_, 0, this);
}

TlsSession::~TlsSession() {
  SSL_free(ssl_);
}

std::unique_ptr<TlsSession> TlsSession::Accept(std::shared_ptr<Tls> tls, ClientCertificate wanted) {
  auto session = std::make_unique<TlsSession>(std::move(tls));
  SSL_set_accept_state(session->ssl_);
  if (wanted != ClientCertificate::kNotAsked) {
    const int needed = wanted == ClientCertificate::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    SSL_set_verify(session->ssl_, SSL_VERIFY_PEER | needed, OnCertificate);
  }
  return session;
}

std::unique_ptr<TlsSession> TlsSession::Connect(std::shared_ptr<Tls> tls,
                                                const std::string& endpoint, ExpectedPeer expected,
                                                std::string* wire) {
  const auto known = tls->options().servers.find(endpoint);
  if (known != tls->options().servers.end()) expected = known->second;
  auto session = std::make_unique<TlsSession>(std::move(tls));
  session->expected_ = std::move(expected);
  SSL_set_connect_state(session->ssl_);
  SSL_set_verify(session->ssl_, SSL_VERIFY_PEER, OnCertificate);
  session->Receive({}, nullptr, wire);
  return session;
}

// OpenSSL calls this for each certificate of the peer's chain, from the CA down.
int TlsSession::OnCertificate(int is_verified, X509_STORE_CTX* check) {
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  TlsSession& self = *static_cast<TlsSession*>(SSL_get_ex_data(ssl, 0));
  const X509* certificate = X509_STORE_CTX_get_current_cert(check);
  std::string why;
  if (is_verified != 1) {
    why = X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
  } else if (self.material_->Denies(certificate)) {
    why = "it is on the deny list";
  } else if (X509_STORE_CTX_get_error_depth(check) == 0) {
    const std::optional<PeerIdentity> identity = openssl::IdentityOf(certificate);
    why = identity ? self.WhyNotExpected(*identity) : "it has no valid homeport:// URI";
  }
  if (why.empty()) return 1;
  if (is_verified == 1) X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REJECTED);
  self.failure_ = "the peer's certificate is not trusted: " + why;
  self.refusal_ = Refusal::kCertificate;
  return 0;
}

std::string TlsSession::WhyNotExpected(const PeerIdentity& identity) const {
  if (!material_->cluster.empty() && identity.cluster != material_->cluster) {
    return fmt::format("it belongs to cluster {}, not to {}", identity.cluster, material_->cluster);
  }
  if (!expected_) return "";
  if (!HasKind(identity, expected_->kind, material_->identity)) {
    return fmt::format("a {} does not belong at this address", RoleName(identity.role));
  }
  if (expected_->region && identity.region != *expected_->region &&
      !(expected_->kind == ExpectedPeer::Kind::kGateway &&
        IsLaterIncarnation(identity.region, *expected_->region))) {
    return fmt::format("it belongs to region \"{}\", not to \"{}\"", identity.region,
                       *expected_->region);
  }
  return "";
}

bool TlsSession::WantsMore(int result) {
  const int error = SSL_get_error(ssl_, result);
  if (error == SSL_ERROR_WANT_READ) return true;
  if (error == SSL_ERROR_ZERO_RETURN) return false;
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const std::string why = openssl::TakeError();
  if (!failure_.empty()) return false;
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) refusal_ = Refusal::kCertificate;
  failure_ = (reason > SSL_AD_REASON_OFFSET ? "the peer refused the connection: " : "") + why;
  return false;
}

bool TlsSession::Handshake() {
  handshake_bytes_ += buffers_.in.size();
  const int result = SSL_do_handshake(ssl_);
  if (result == 1) {
    is_open_ = true;
    // Only now has the peer proved that it holds the certificate's key.
    if (const X509* shown = SSL_get0_peer_certificate(ssl_)) peer_ = openssl::IdentityOf(shown);
    return IsStillTrusted();
  }
  if (!WantsMore(result)) return false;
  if (handshake_bytes_ <= kHandshakeBytesMax) return true;
  failure_ = "the handshake is too long";
  refusal_ = Refusal::kLimit;
  return false;
}

bool TlsSession::Receive(std::string_view bytes, const OnPlain& on_plain, std::string* wire) {
  if (!failure_.empty()) return false;
  buffers_ = {bytes, wire};
  ERR_clear_error();
  if (!is_open_ && !Handshake()) return false;
  std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> plain;  // It holds the largest record.
  while (is_open_ && !buffers_.in.empty()) {
    size_t size = 0;
    const int result = SSL_read_ex(ssl_, plain.data(), plain.size(), &size);
    if (result != 1) {
      if (!WantsMore(result)) return false;
    } else if (!on_plain({plain.data(), size})) {
      return false;
    }
  }
  return true;
}

bool TlsSession::Send(std::string_view plain, std::string* wire) {
  CHECK(is_open_, "nothing is sent before the handshake is complete");
  if (!failure_.empty()) return false;
  if (plain.empty()) return true;
  std::string* const before = std::exchange(buffers_.out, wire);
  size_t written = 0;
  const int result = SSL_write_ex(ssl_, plain.data(), plain.size(), &written);
  buffers_.out = before;
  if (result != 1) failure_ = openssl::TakeError();
  return result == 1;
}

void TlsSession::Close(std::string* wire) {
  if (!is_open_ || !failure_.empty()) return;
  buffers_ = {{}, wire};
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

bool TlsSession::IsStillTrusted() {
  const uint64_t present = tls_->generation();
  if (!is_open_ || std::exchange(generation_, present) == present) return true;
  material_ = tls_->material();
  // Only the deny list ends an open connection. If a retired CA or an expiry did, every link that
  // is older than the last renewal would end at the same moment.
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl_);
  for (int i = 0; chain != nullptr && i < sk_X509_num(chain); ++i) {
    if (!material_->Denies(sk_X509_value(chain, i))) continue;
    failure_ = "the peer's certificate is no longer trusted: it is on the deny list";
    refusal_ = Refusal::kCertificate;
    return false;
  }
  return true;
}

}  // namespace homeport::core
