/** All APIs, with Sluice's own. */

import { apis } from "../all_apis.ts";
import type { Api } from "../../../src/common/protocol/schema.ts";

const directory = new URL("../../../src/common/protocol/own/", import.meta.url);
const modules = await Promise.all(
  [...Deno.readDirSync(directory)].map(({ name }) => import(`${directory}${name}`)),
);
const isApi = (one: unknown): one is Api => one instanceof Object && "key" in one && "request" in one;

export const allApis = [...new Set([...apis, ...modules.flatMap(Object.values).filter(isApi)])]
  .sort((a, b) => a.key - b.key);

/** Matches the JSON of a response with an authorization error for a topic, a group, the cluster or a transactional id. */
export const DENIAL = /rrorCode":(29|30|31|53)\b/;
