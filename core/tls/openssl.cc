#include "core/tls/openssl.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>

#include "core/check.h"

namespace homeport::core::openssl {
namespace {

// Without this callback, OpenSSL would ask for a passphrase on the terminal.
int NoPassphrase(char*, int, int, void*) {
  return -1;
}

template <class Write>
std::string Written(const Write& write) {
  const Bio bio(BIO_new(BIO_s_mem()));
  CHECK(bio != nullptr && write(bio.get()) == 1, "out of memory");
  std::string text(BIO_ctrl_pending(bio.get()), '\0');
  BIO_read(bio.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

// Returns the subject alternative names of one type, such as GEN_URI.
std::vector<std::string> NamesOf(const X509* certificate, int type) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; all != nullptr && i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int found = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &found);
    if (found != type) continue;
    const auto* text = static_cast<const ASN1_STRING*>(value);
    names.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                       static_cast<size_t>(ASN1_STRING_length(text)));
  }
  return names;
}

}  // namespace

std::string TakeError() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

Bio ReaderOf(std::string_view bytes) {
  Bio bio(BIO_new_mem_buf(bytes.empty() ? "" : bytes.data(), static_cast<int>(bytes.size())));
  CHECK(bio != nullptr, "out of memory");
  return bio;
}

Result<std::vector<Certificate>> ParseCertificates(std::string_view pem, const std::string& file) {
  ERR_clear_error();
  const Bio bio = ReaderOf(pem);
  std::vector<Certificate> certificates;
  while (X509* one = PEM_read_bio_X509(bio.get(), nullptr, NoPassphrase, nullptr)) {
    certificates.emplace_back(one);
  }
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string why = TakeError();
  if (!is_at_end) {
    return Status::BadRequest(
        fmt::format("{}: certificate {} is damaged: {}", file, certificates.size() + 1, why));
  }
  if (certificates.empty()) {
    return Status::BadRequest(fmt::format(
        "{} holds no certificate; expected PEM text with \"-----BEGIN CERTIFICATE-----\"", file));
  }
  return certificates;
}

Result<Key> ParsePrivateKey(std::string_view pem, const std::string& file) {
  Key key(PEM_read_bio_PrivateKey(ReaderOf(pem).get(), nullptr, NoPassphrase, nullptr));
  ERR_clear_error();
  if (key != nullptr) return key;
  if (pem.find("ENCRYPTED") != std::string_view::npos) {
    return Status::BadRequest(
        fmt::format("{} is protected by a passphrase; remove it with `openssl pkey`", file));
  }
  return Status::BadRequest(fmt::format("{} holds no private key in PEM form", file));
}

std::string PemOf(X509* certificate) {
  return Written([&](BIO* bio) { return PEM_write_bio_X509(bio, certificate); });
}

std::string PemOf(EVP_PKEY* private_key) {
  return Written([&](BIO* bio) {
    return PEM_write_bio_PrivateKey(bio, private_key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

Key NewKey() {
  Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  CHECK(key != nullptr, "OpenSSL can generate a key", TakeError());
  return key;
}

std::string FingerprintOf(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  CHECK(X509_digest(certificate, EVP_sha256(), digest.data(), &size) == 1, "out of memory");
  return fmt::format("{:02x}", fmt::join(digest.begin(), digest.begin() + size, ""));
}

WallMs ExpiryOf(const X509* certificate) {
  std::tm time = {};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) != 1) return WallMs(0);
  return std::chrono::seconds(::timegm(&time));
}

std::optional<PeerIdentity> IdentityOf(const X509* certificate) {
  std::vector<std::string> uris = NamesOf(certificate, GEN_URI);
  std::erase_if(uris, [](const std::string& uri) { return !uri.starts_with(kIdentityScheme); });
  return uris.size() == 1 ? ParseIdentity(uris.front()) : std::nullopt;
}

std::vector<std::string> HostsOf(const X509* certificate) {
  std::vector<std::string> hosts = NamesOf(certificate, GEN_DNS);
  for (const std::string& bytes : NamesOf(certificate, GEN_IPADD)) {
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(),
                text.size());
    hosts.emplace_back(text.data());
  }
  return hosts;
}

}  // namespace homeport::core::openssl
