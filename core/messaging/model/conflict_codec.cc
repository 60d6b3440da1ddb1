#include "core/messaging/model/conflict_codec.h"

#include <utility>

#include "core/messaging/model/row_codec.h"

namespace homeport::core {

std::string EncodeConflict(const Conflict& conflict) {
  return Encode<wire::Conflict>([&](wire::Conflict::Builder out) {
    out.setVersion(kRowVersion);
    out.setTakeover(conflict.takeover);
    out.setWrittenAtMs(conflict.written_at_ms);
    out.setDeleted(conflict.deleted);
    out.setValue(Data(conflict.value));
    FillStamp(conflict.stamp, out.initStamp());
  });
}

std::optional<Conflict> DecodeConflict(std::string_view bytes) {
  return DecodeValue<wire::Conflict, Conflict>(bytes, [](auto in, Conflict* out) -> Status {
    *out = {in.getTakeover(), in.getWrittenAtMs(), in.getDeleted(),
            std::string(View(in.getValue())), ReadStamp(in.getStamp())};
    return {};
  });
}

std::string EncodeListedConflict(const ListedConflict& conflict) {
  return Encode<wire::ListedConflict>([&](wire::ListedConflict::Builder out) {
    out.setVersion(kRowVersion);
    out.setOwner(conflict.owner.value());
    out.setRow(Data(conflict.row));
    out.setOld(Data(EncodeConflict(conflict.old)));
    if (!conflict.now.has_value()) return;
    const Row& now = *conflict.now;
    out.setNow(Data(EncodeRow(now.stamp, now.deleted, now.value)));
  });
}

std::optional<ListedConflict> DecodeListedConflict(std::string_view bytes) {
  return DecodeValue<wire::ListedConflict, ListedConflict>(
      bytes, [](auto in, ListedConflict* out) -> Status {
        out->owner = Uin(in.getOwner());
        out->row = View(in.getRow());
        auto old = DecodeConflict(View(in.getOld()));
        if (!old.has_value()) return Status::BadRequest("a conflict without its old value");
        out->old = std::move(*old);
        if (in.getNow().size() > 0) out->now = DecodeRow(View(in.getNow()));
        return {};
      });
}

}  // namespace homeport::core
