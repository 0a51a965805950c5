/** The resources of the REST routes that all users share. */

import { uuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import { REST_TRANSACTION_PREFIX } from "../../../common/security/acl/permissions.ts";
import type { ConsoleContext, RouteContext } from "../context.ts";
import { BodyReader } from "./body/body.ts";
import { Memberships } from "./groups/memberships.ts";
import { Limiter } from "./limiter.ts";
import { readableRecords } from "./records/record_view.ts";
import { TargetLookup } from "./records/write/target_lookup.ts";
import { TransactionalIds } from "./records/write/transactional_ids.ts";

/**
 * The maximum numbers of concurrent requests, by kind:
 * - `MAX_STREAMS`: streams that follow a topic
 * - `MAX_WAITING`: requests that wait for records, a rebalance, a transaction or a state store query
 * - `MAX_CONTROLLING`: requests to the controller
 */
const MAX_STREAMS = 64;
const MAX_WAITING = 64;
/** Several times the requests that start in one event-loop iteration, so that a burst of quick ones is not refused. */
const MAX_CONTROLLING = 128;

export function sharedResources(context: ConsoleContext) {
  const http: RouteContext = context;
  return {
    http,
    streams: new Limiter(MAX_STREAMS, "streams"),
    waiting: new Limiter(MAX_WAITING, "waiting requests"),
    controlling: new Limiter(MAX_CONTROLLING, "requests to the controller"),
    bodies: new BodyReader(http),
    readable: readableRecords(http),
    targets: new TargetLookup(
      () => context.cluster().options,
      "node" in context ? () => context.image() : undefined,
    ),
    memberships: new Memberships(),
    transactionalIds: new TransactionalIds(
      REST_TRANSACTION_PREFIX + uuidFromRandom((length) => http.random.bytes(length)),
    ),
    /** The functions that end the open streams. */
    stopTasks: new Set<() => void>(),
  };
}

export type SharedResources = Readonly<ReturnType<typeof sharedResources>>;
