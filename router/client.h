// The include path of release 9b9a805. New code includes "router/client/client.h".
#pragma once

#include "router/client/client.h"

// In the release, this header also brought in these.
#include "core/messaging/entries/entry.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/operations.h"
#include "core/messaging/query/queries.h"
#include "core/messaging/query/records.h"
