/**
 * All routes of the REST interface: the admin operations from src/tools/admin, and the routes that need the server's own
 * resources.
 */

import { operations } from "../../admin/operations.ts";
import { matcherOf } from "../router.ts";
import { mount } from "./mount.ts";
import { commitRoute, heartbeatRoute, leaveGroupRoute, registerMemberRoute } from "./groups/member_routes.ts";
import { browseRoute } from "./records/browse.ts";
import { consumeRoute } from "./records/consume.ts";
import { produceRoute } from "./records/write/produce.ts";
import { transactionRoute } from "./records/write/transactions.ts";
import { streamRoute } from "./records/stream.ts";
import type { Route } from "./route.ts";
import { queryStoreRoute } from "./streams/query.ts";

export const routes: readonly Route[] = [
  ...operations.filter(({ route }) => route !== undefined).map(mount),
  produceRoute,
  transactionRoute,
  consumeRoute,
  browseRoute,
  streamRoute,
  registerMemberRoute,
  heartbeatRoute,
  leaveGroupRoute,
  commitRoute,
  queryStoreRoute,
];

export const matchRoute = matcherOf(routes);
