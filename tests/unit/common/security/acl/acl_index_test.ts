import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PersistentMap } from "../../../../../src/common/metadata/persistent_map.ts";
import { type Acl, aclKey } from "../../../../../src/common/security/acl/acl.ts";
import { AclIndex } from "../../../../../src/common/security/acl/acl_index.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../../../src/common/security/acl/names.ts";
import { Authorizer } from "../../../../../src/common/security/acl/authorizer.ts";
import { TopicPermission } from "../../../../../src/common/security/acl/permissions.ts";

const NAMES = ["*", "a", "ab", "abc", "b"];

const anyAcl = fc.record<Acl>({
  resourceType: fc.constant(ResourceType.TOPIC),
  resourceName: fc.constantFrom(...NAMES),
  patternType: fc.constantFrom(PatternType.LITERAL, PatternType.PREFIXED),
  principal: fc.constantFrom("User:a", "User:b"),
  host: fc.constantFrom("*", "*", "10.0.0.1"),
  operation: fc.constant(AclOperation.READ),
  permissionType: fc.constant(PermissionType.ALLOW),
});

const contentOf = (index: AclIndex) => [
  index.hasHostAcls,
  NAMES.map((name) => index.hasAny(ResourceType.TOPIC, name)),
  NAMES.map((name) => index.about(ResourceType.TOPIC, name).map(aclKey).sort()),
];

Deno.test("an ACL index updated incrementally through ACL versions in any order equals one built from scratch", async () => {
  const edits = fc.array(fc.tuple(fc.nat(80), fc.option(anyAcl, { freq: 3 })), {
    maxLength: 150,
    size: "max",
  });
  await fc.assert(fc.property(edits, fc.array(fc.nat()), (edits, visits) => {
    const versions = [PersistentMap.empty<number, Acl>()];
    for (const [id, acl] of edits) {
      versions.push(acl === null ? versions.at(-1)!.without(id) : versions.at(-1)!.with(id, acl));
    }
    let index: AclIndex | null = null;
    for (const visit of visits) {
      const acls = versions[visit % versions.length]!;
      index = AclIndex.of(acls, index);
      assert.deepEqual(contentOf(index), contentOf(new AclIndex(acls)));
    }
  }));
});

Deno.test("a decision reads no ACL of another user, but such an ACL turns the default off", async () => {
  const [sample] = await fc.sample(anyAcl, { seed: 1, numRuns: 1 });
  const authorizer = new Authorizer({ superUsers: new Set(), allowsUnruled: true });
  authorizer.useAcls([{ ...sample!, resourceName: "a", principal: "User:other" }]);
  const [indexed] = authorizer.index.about(ResourceType.TOPIC, "a");
  for (const field of Object.keys(indexed!)) {
    Object.defineProperty(indexed, field, { get: () => assert.fail(`${field} was read`) });
  }
  const client = { principal: { type: "User", name: "me" }, remote: { host: "127.0.0.1" } };
  assert.deepEqual(["a", "b"].map((name) => authorizer.allows(client, TopicPermission.READ, name)), [
    false,
    true,
  ]);
});
