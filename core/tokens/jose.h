// Ownership of cjose's objects, and the conversion of OpenSSL's keys for it. Only source files of
// this folder include this header.
#pragma once

#include <cjose/jws.h>

#include <nlohmann/json.hpp>

#include "core/tls/openssl.h"

namespace homeport::core::jose {

using Jwk = openssl::Owned<cjose_jwk_t, cjose_jwk_release>;
using Jws = openssl::Owned<cjose_jws_t, cjose_jws_release>;

// Returns the key as a JWK, or null if it is neither RSA nor on P-256. The private part is included
// only on request, and only for P-256.
nlohmann::json JwkOf(const EVP_PKEY* key, bool with_private_part);
// Returns null if cjose does not accept the key.
Jwk Import(const nlohmann::json& jwk);
// Returns a string member of a JSON object, or an empty string if there is no such string.
std::string TextOf(const nlohmann::json& object, const char* name);

}  // namespace homeport::core::jose
