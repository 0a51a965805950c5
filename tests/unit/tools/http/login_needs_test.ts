/** What requests over HTTP need, and that whatever is not known needs everything. */

import assert from "node:assert/strict";
import { AclOperation, nameOf, ResourceType } from "../../../../src/common/security/acl/names.ts";
import { needsOf } from "../../../../src/tools/http/login/needs.ts";

function needs(method: string, path: string): string[] {
  return needsOf(method, path).map(({ permission, name }) =>
    `${nameOf(AclOperation, permission.operation)} ${nameOf(ResourceType, permission.resourceType)} ${
      name ?? "*"
    }`
  );
}

Deno.test("needs: an HTTP route requires ACL permissions on the topic, group or transactional id named in its path", () => {
  assert.deepEqual(needs("POST", "/topics/orders/produce"), ["WRITE TOPIC orders"]);
  assert.deepEqual(needs("HEAD", "/topics/orders/records"), ["READ TOPIC orders"]);
  assert.deepEqual(needs("GET", "/cluster/status"), ["DESCRIBE CLUSTER *", "DESCRIBE TOPIC *"]);
  assert.deepEqual(needs("DELETE", "/consumer-groups/a%2Fb"), ["DELETE GROUP a/b"]);
  assert.deepEqual(needs("DELETE", "/consumer-groups/100%25%252e"), ["DELETE GROUP 100%%2e"]);
  assert.deepEqual(needs("POST", "/consumer-groups/g/topics/t/partitions/0/commit"), [
    "READ GROUP g",
    "READ TOPIC t",
  ]);
  assert.deepEqual(needs("POST", "/transactions/pay%2F1/abort"), ["WRITE TRANSACTIONAL_ID pay/1"]);
  assert.deepEqual(needs("GET", "/openapi.json"), []);
});

Deno.test("needs: an unknown route requires ALTER on the cluster", () => {
  const paths = ["/admin/new", "/topics/", "/topics/a/produce/", "//topics"];
  for (const path of paths) {
    assert.deepEqual(needs("GET", path), ["ALTER CLUSTER *"], path);
  }
  assert.deepEqual(needs("PUT", "/topics"), ["ALTER CLUSTER *"]);
});
