/** How rules are found by filters (KIP-290). */

import assert from "node:assert/strict";
import type { Acl } from "../../../../../src/common/security/acl/acl.ts";
import { type AclFilter, AclSearch, matchesFilter } from "../../../../../src/common/security/acl/filter.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../../../src/common/security/acl/names.ts";

const everything: AclFilter = {
  resourceType: ResourceType.ANY,
  resourceName: null,
  patternType: PatternType.ANY,
  principal: null,
  host: null,
  operation: AclOperation.ANY,
  permissionType: PermissionType.ANY,
};

function aclsOf(count: number): Acl[] {
  return Array.from({ length: count }, (_, index) => ({
    resourceType: ResourceType.TOPIC,
    resourceName: index % 7 === 0 ? "*" : `topic-${index}`,
    patternType: index % 2 === 0 ? PatternType.LITERAL : PatternType.PREFIXED,
    principal: `User:${index % 5}`,
    host: "*",
    operation: AclOperation.READ,
    permissionType: PermissionType.ALLOW,
  }));
}

Deno.test("an indexed ACL search returns the same ACLs as a full scan, for each pattern type and name or principal filter", () => {
  const acls = aclsOf(60);
  const search = new AclSearch(acls);
  for (const patternType of [PatternType.ANY, PatternType.MATCH, PatternType.LITERAL, PatternType.PREFIXED]) {
    for (const resourceName of [null, "*", "topic-1", "topic-12", "other"]) {
      for (const principal of [null, "User:2", "User:nobody"]) {
        const filter = { ...everything, patternType, resourceName, principal };
        assert.deepEqual(search.find(filter), acls.filter((acl) => matchesFilter(acl, filter)));
      }
    }
  }
});

Deno.test("an ACL filter with a resource name or a principal is answered from an index instead of a scan of all ACLs", () => {
  let looks = 0;
  const acls = Array.from({ length: 1_000 }, (_, index) => ({
    ...aclsOf(1)[0]!,
    resourceName: `topic-${index}`,
    principal: `User:${index}`,
    get resourceType() {
      looks++;
      return ResourceType.TOPIC;
    },
  }));
  const search = new AclSearch(acls);
  const filter = { ...everything, resourceType: ResourceType.TOPIC };
  for (let index = 0; index < 1_000; index++) {
    assert.equal(search.find({ ...filter, resourceName: `topic-${index}` }).length, 1);
    assert.equal(search.find({ ...filter, principal: `User:${index}` }).length, 1);
  }
  assert.equal(looks, 2_000);
});
