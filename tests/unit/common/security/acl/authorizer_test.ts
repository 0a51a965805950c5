/** Decisions as Kafka's StandardAuthorizer makes them (KIP-11, KIP-290, KIP-679). */

import assert from "node:assert/strict";
import type { Acl } from "../../../../../src/common/security/acl/acl.ts";
import { Authorizer } from "../../../../../src/common/security/acl/authorizer.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../../../src/common/security/acl/names.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
} from "../../../../../src/common/security/acl/permissions.ts";

const alice = { principal: { type: "User", name: "alice" }, remote: { host: "10.1.2.3" } };
const bob = { principal: { type: "User", name: "bob" }, remote: { host: "2001:db8::7" } };

/** "allow alice READ topic:orders" and the like; "topic:ord+" is a prefix; the host follows "from". */
function acl(text: string): Acl {
  const [permission, user, operation, resource, , host = "*"] = text.split(" ");
  const [type, name] = resource!.split(":");
  const isPrefix = name!.endsWith("+");
  return {
    resourceType: ResourceType[type!.toUpperCase() as keyof typeof ResourceType],
    resourceName: isPrefix ? name!.slice(0, -1) : name!,
    patternType: isPrefix ? PatternType.PREFIXED : PatternType.LITERAL,
    principal: `User:${user}`,
    host,
    operation: AclOperation[operation as keyof typeof AclOperation],
    permissionType: permission === "allow" ? PermissionType.ALLOW : PermissionType.DENY,
  };
}

function authorizer(acls: readonly string[], rules: { superUser?: string; allowsUnruled?: boolean } = {}) {
  const { superUser, allowsUnruled = false } = rules;
  const made = new Authorizer({
    superUsers: new Set(superUser === undefined ? [] : [superUser]),
    allowsUnruled,
  });
  made.useAcls(new Map(acls.map((text, index) => [index, acl(text)])));
  return made;
}

Deno.test("an allow ACL grants only its operation, to its principal, on resources matching its literal, prefix or wildcard name", () => {
  const it = authorizer([
    "allow alice READ topic:orders",
    "allow alice WRITE topic:log-+",
    "allow * READ group:*",
  ]);
  assert.ok(it.allows(alice, TopicPermission.READ, "orders"));
  assert.ok(!it.allows(alice, TopicPermission.READ, "orders2"));
  assert.ok(!it.allows(alice, TopicPermission.WRITE, "orders"));
  assert.ok(!it.allows(bob, TopicPermission.READ, "orders"));
  assert.ok(it.allows(alice, TopicPermission.WRITE, "log-7"));
  assert.ok(it.allows(alice, TopicPermission.WRITE, "log-"));
  assert.ok(!it.allows(alice, TopicPermission.WRITE, "log"));
  assert.ok(it.allows(bob, GroupPermission.READ, "any"));
  assert.ok(!it.allows(bob, ClusterPermission.ALTER, "kafka-cluster"));
});

Deno.test("a deny ACL takes precedence with any pattern type, and denies only what it matches", () => {
  const it = authorizer([
    "allow alice ALL topic:*",
    "deny alice READ topic:secret+",
    "deny * DESCRIBE topic:hidden",
  ]);
  assert.ok(!it.allows(alice, TopicPermission.READ, "secrets"));
  assert.ok(it.allows(alice, TopicPermission.WRITE, "secrets"));
  assert.ok(it.allows(alice, TopicPermission.DESCRIBE, "secrets"), "READ is denied, which implies nothing");
  assert.ok(!it.allows(alice, TopicPermission.DESCRIBE, "hidden"));
  assert.ok(it.allows(alice, TopicPermission.READ, "hidden"));
});

Deno.test("READ, WRITE, DELETE and ALTER imply DESCRIBE; ALTER_CONFIGS implies DESCRIBE_CONFIGS", () => {
  for (const operation of ["READ", "WRITE", "DELETE", "ALTER"]) {
    assert.ok(
      authorizer([`allow alice ${operation} topic:t`]).allows(alice, TopicPermission.DESCRIBE, "t"),
      operation,
    );
  }
  for (const operation of ["CREATE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"]) {
    assert.ok(
      !authorizer([`allow alice ${operation} topic:t`]).allows(alice, TopicPermission.DESCRIBE, "t"),
      operation,
    );
  }
  const configs = authorizer(["allow alice ALTER_CONFIGS topic:t"]);
  assert.ok(configs.allows(alice, TopicPermission.DESCRIBE_CONFIGS, "t"));
});

Deno.test("an ACL host matches the client address in any notation, or a CIDR range that contains it", () => {
  const it = authorizer([
    "allow alice READ topic:exact from 10.1.2.3",
    "allow alice READ topic:near from 10.1.0.0/18",
    "allow alice READ topic:far from 10.1.64.0/18",
    "allow bob READ topic:exact from 2001:0db8:0:0:0:0:0:7",
    "allow bob READ topic:near from 2001:db8::/33",
    "allow bob READ topic:far from 10.0.0.0/0",
  ]);
  for (const client of [alice, bob]) {
    assert.ok(it.allows(client, TopicPermission.READ, "exact"));
    assert.ok(it.allows(client, TopicPermission.READ, "near"));
    assert.ok(!it.allows(client, TopicPermission.READ, "far"));
  }
  const mapped = { ...alice, remote: { host: "::ffff:10.1.2.3" } };
  assert.ok(
    it.allows(mapped, TopicPermission.READ, "exact"),
    "what a socket for both kinds of address tells",
  );
});

Deno.test("a super user bypasses ACLs, and allow.everyone.if.no.acl.found grants access only to resources without ACLs", () => {
  const it = authorizer(["allow carol READ topic:ruled", "deny alice ALL topic:*x"], {
    superUser: "User:alice",
    allowsUnruled: true,
  });
  assert.ok(it.allows(alice, ClusterPermission.ALTER, "kafka-cluster"));
  assert.ok(it.allows(alice, TopicPermission.READ, "ruled"));
  assert.ok(it.allows(bob, TopicPermission.READ, "other"));
  assert.ok(!it.allows(bob, TopicPermission.READ, "ruled"), "the rule is for somebody else");
});

Deno.test("new ACLs invalidate cached decisions", () => {
  const it = authorizer(["allow alice READ topic:t"]);
  assert.ok(it.allows(alice, TopicPermission.READ, "t"));
  it.useAcls(new Map([[0, acl("deny alice READ topic:t")]]));
  assert.ok(!it.allows(alice, TopicPermission.READ, "t"));
});

Deno.test("the check for WRITE on at least one topic passes only if some allow ACL is not fully covered by a deny ACL", () => {
  const any = (...acls: string[]) => authorizer(acls).allowsAny(alice, TopicPermission.WRITE);
  assert.ok(!any());
  assert.ok(any("allow alice WRITE topic:t"));
  assert.ok(any("allow alice ALL topic:t+"));
  assert.ok(!any("allow alice READ topic:t"));
  assert.ok(!any("allow alice WRITE topic:t", "deny alice WRITE topic:t"));
  assert.ok(!any("allow alice WRITE topic:t1", "deny alice WRITE topic:t+"));
  assert.ok(any("allow alice WRITE topic:t+", "deny alice WRITE topic:t1"));
  assert.ok(!any("allow alice WRITE topic:*", "deny * WRITE topic:*"));
});
