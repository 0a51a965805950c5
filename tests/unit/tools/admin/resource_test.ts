/** Resources of rules, as words and as Kafka stores them (KIP-290 for prefixes, KIP-373 for users). */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { parseResource, resourceText } from "../../../../src/tools/admin/access/resource.ts";
import { PatternType, ResourceType } from "../../../../src/common/security/acl/names.ts";

const { LITERAL, PREFIXED } = PatternType;
const { TOPIC, TRANSACTIONAL_ID, USER } = ResourceType;

const words: readonly [text: string, type: number, name: string, pattern: number][] = [
  ["topic:orders", TOPIC, "orders", LITERAL],
  ["topic:*", TOPIC, "*", LITERAL],
  ["transaction:tx*", TRANSACTIONAL_ID, "tx", PREFIXED],
  [String.raw`transaction:tx\*`, TRANSACTIONAL_ID, "tx*", LITERAL],
  [String.raw`transaction:tx\\*`, TRANSACTIONAL_ID, "tx\\", PREFIXED],
  [String.raw`transaction:t\x\y`, TRANSACTIONAL_ID, String.raw`t\x\y`, LITERAL],
  ["transaction:t*x", TRANSACTIONAL_ID, "t*x", LITERAL],
  ["user:own", USER, "User:own", LITERAL],
  ["user:own*", USER, "User:own", PREFIXED],
  ["user:a:b", USER, "User:a:b", LITERAL],
  ["user:*", USER, "*", LITERAL],
  [String.raw`user:\*`, USER, "User:*", LITERAL],
  ["user:User:*", USER, "User:", PREFIXED],
];

function stored(resourceType: number, resourceName: string, patternType: number) {
  const rest = { principal: "User:t", host: "*", operation: 2, permissionType: 3 };
  return { resourceType, resourceName, patternType, ...rest };
}

for (const [text, resourceType, resourceName, patternType] of words) {
  Deno.test(`acl: ${text} is stored as Kafka's "${resourceName}", and listed in its original form`, () => {
    assert.deepEqual(parseResource(text), { resourceType, resourceName, patternType });
    assert.equal(resourceText(stored(resourceType, resourceName, patternType)), text);
  });
}

Deno.test("acl: a listed resource name parses back to the same resource", async () => {
  const name = fc.oneof(
    fc.string({ minLength: 1 }),
    fc.string({ unit: fc.constantFrom("*", "\\", "a", ":"), minLength: 1 }),
  );
  const type = fc.constantFrom(TOPIC, TRANSACTIONAL_ID, USER);
  await fc.assert(
    fc.property(type, name, fc.constantFrom(LITERAL, PREFIXED), (resourceType, text, patternType) => {
      const resourceName = resourceType === USER ? `User:${text}` : text;
      const again = parseResource(resourceText(stored(resourceType, resourceName, patternType)));
      assert.deepEqual(again, { resourceType, resourceName, patternType });
    }),
  );
});

Deno.test("acl: the escaped literal resource name * is refused, because it is the wildcard", () => {
  assert.throws(() => parseResource(String.raw`transaction:\*`), /is the wildcard/);
});
