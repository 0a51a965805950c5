/**
 * What a permission costs with 10,000 ACLs: `deno run scripts/bench/security/authorizer.ts`. Fails when a request takes longer
 * than a microsecond. "again" is what clients do all the time, "first" a client and a topic that nobody asked about
 * before, and "change" the first request after an ACL has changed, when all of them are read again.
 */

import process from "node:process";
import type { Acl } from "../../../src/common/security/acl/acl.ts";
import { Authorizer, type Client } from "../../../src/common/security/acl/authorizer.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";
import { TopicPermission } from "../../../src/common/security/acl/permissions.ts";
import { median } from "../shared/statistics.ts";

const ACLS = 10_000;
const LIMIT_US = 1;
const ROUNDS = 7;

/** As companies have them: a few rules for each of many users, most for single topics, some for prefixes. */
function rules(): Map<number, Acl> {
  return new Map(Array.from({ length: ACLS }, (_, index) => {
    const isPrefixed = index % 5 === 0;
    return [index, {
      resourceType: ResourceType.TOPIC,
      resourceName: isPrefixed ? `team-${index % 500}-` : `team-${index % 500}-orders-${index}`,
      patternType: isPrefixed ? PatternType.PREFIXED : PatternType.LITERAL,
      principal: `User:user-${index % 1_000}`,
      host: index % 7 === 0 ? "10.0.0.0/8" : "*",
      operation: index % 2 === 0 ? AclOperation.READ : AclOperation.WRITE,
      permissionType: index % 50 === 0 ? PermissionType.DENY : PermissionType.ALLOW,
    }];
  }));
}

const clients: readonly Client[] = Array.from({ length: 1_000 }, (_, index) => ({
  principal: { type: "User", name: `user-${index}` },
  remote: { host: `10.1.${index >> 8}.${index & 255}` },
}));
const names = Array.from({ length: ACLS }, (_, index) => `team-${index % 500}-orders-${index}`);

function ask(authorizer: Authorizer, count: number): number {
  let allowed = 0;
  for (let index = 0; index < count; index++) {
    const client = clients[index % clients.length]!;
    if (authorizer.allows(client, TopicPermission.READ, names[index % names.length]!)) allowed++;
  }
  return allowed;
}

/** The processor time of this process, in microseconds: others may keep it waiting. */
function usedUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** The median time of a request, in microseconds. */
function medianUs(count: number, prepare: () => Authorizer): number {
  const times = Array.from({ length: ROUNDS }, () => {
    const authorizer = prepare();
    const startUs = usedUs();
    if (ask(authorizer, count) === 0 && count > 1) throw new Error("nobody may do anything");
    return (usedUs() - startUs) / count;
  });
  return median(times);
}

function fresh(): Authorizer {
  const authorizer = new Authorizer({ superUsers: new Set(["User:admin"]), allowsUnruled: false });
  authorizer.useAcls(rules());
  return authorizer;
}

const warm = fresh();
ask(warm, 10 * ACLS);
const again = medianUs(100 * ACLS, () => warm);
const first = medianUs(ACLS, () => {
  const authorizer = fresh();
  ask(authorizer, 1);
  return authorizer;
});
const kept = rules();
const change = medianUs(1, () => {
  // All rules but one are the objects that they were, as in an image of the metadata.
  const authorizer = fresh();
  authorizer.useAcls(new Map(kept));
  return authorizer;
});
console.log(`again   ${again.toFixed(3)} us a request`);
console.log(`first   ${first.toFixed(3)} us a request`);
console.log(`change  ${(change / 1000).toFixed(2)} ms once`);
if (again > LIMIT_US) {
  console.error(`a request takes ${again.toFixed(3)} us; wanted at most ${LIMIT_US}`);
  Deno.exit(1);
}
