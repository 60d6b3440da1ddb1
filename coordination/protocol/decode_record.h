// What a row of the coordination store holds, as the schema has it.
#pragma once

#include <fmt/format.h>

#include <string_view>

#include "coordination/protocol/coordination.capnp.h"
#include "core/codec.h"
#include "core/status.h"

namespace homeport::coordination {

// `read` takes a Record::Reader and returns a Status. Whatever is wrong is kCorrupt: what a row
// holds that nobody can read is no fault of who asks.
template <class Record, class Read>
core::Status DecodeRecord(std::string_view bytes, Read&& read) {
  const core::Status status =
      core::Decode<Record>(bytes, [&](typename Record::Reader root) -> core::Status {
        if (root.getVersion() == wire::VERSION) return read(root);
        return core::Status::Corrupt(fmt::format("a record of version {}; this program reads {}",
                                                 root.getVersion(), wire::VERSION));
      });
  return status.ok() ? status : core::Status::Corrupt(status.message());
}

}  // namespace homeport::coordination
