// The include path of release 9b9a805. New code includes "router/wire/id_source.h".
#pragma once

#include "router/wire/id_source.h"

// In the release, this header also brought in these.
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
