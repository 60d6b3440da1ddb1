#include "router/wire/request_traits.h"

#include <type_traits>
#include <variant>

namespace homeport::router {
namespace {

// Calls `visitor` with the request, or with the command inside it if it is a ChangeCommand.
template <class Visitor>
auto VisitUnwrapped(const RequestBody& request, const Visitor& visitor) {
  return std::visit(
      [&]<class Body>(const Body& body) {
        if constexpr (std::is_same_v<Body, core::ChangeCommand>) {
          return std::visit(visitor, body);
        } else {
          return visitor(body);
        }
      },
      request);
}

}  // namespace

core::Issuer IssuerOf(const RequestBody& request) {
  return VisitUnwrapped(request, []<class One>(const One&) -> core::Issuer {
    if constexpr (core::DeclaredCommand<One>) {
      return One::Traits::kIssuer;
    } else {
      return One::kIssuer;
    }
  });
}

std::optional<core::Uin> AccountOfCommand(const RequestBody& request) {
  return VisitUnwrapped(request, []<class One>(const One& one) -> std::optional<core::Uin> {
    if constexpr (core::AccountCommand<One>) return core::AccountOf(one);
    return std::nullopt;
  });
}

std::optional<core::Uin> ActorOfCommand(const RequestBody& request) {
  return VisitUnwrapped(request, []<class One>(const One& one) -> std::optional<core::Uin> {
    if constexpr (core::DeclaredCommand<One>) return core::ActorOf(one);
    return std::nullopt;
  });
}

std::optional<core::Uin> OwnWriterOf(const RequestBody& request) {
  return VisitUnwrapped(request, []<class One>(const One& one) -> std::optional<core::Uin> {
    if constexpr (core::AccountCommand<One>) {
      if (core::ActsOnOwnAccount<One>()) return core::AccountOf(one);
    }
    return std::nullopt;
  });
}

}  // namespace homeport::router
