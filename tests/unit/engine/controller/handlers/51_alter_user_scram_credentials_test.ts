/** AlterUserScramCredentials and DescribeUserScramCredentials (KIP-554), with the refusals of Kafka's controller. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { describeUserScramCredentials } from "../../../../../src/common/protocol/messages/50_describe_user_scram_credentials.ts";
import { alterUserScramCredentials } from "../../../../../src/common/protocol/messages/51_alter_user_scram_credentials.ts";
import { World } from "../world.ts";

const upsertion = (name: string, changed: { mechanism?: number; iterations?: number } = {}) => ({
  name,
  mechanism: 1,
  iterations: 4096,
  salt: new Uint8Array([1, 2]),
  saltedPassword: new Uint8Array(32),
  ...changed,
});

Deno.test("SCRAM credentials are created, described and deleted, and an invalid change fails only for the affected user", async () => {
  const world = await World.start();
  const alter = async (
    deletions: { name: string; mechanism: number }[],
    upsertions: ReturnType<typeof upsertion>[],
  ) => {
    const { results } = await world.ask(alterUserScramCredentials, { deletions, upsertions });
    return Object.fromEntries(results.map(({ user, errorCode }) => [user, errorCode]));
  };
  assert.deepEqual(
    await alter(
      [{ name: "gone", mechanism: 1 }],
      [
        upsertion("alice"),
        upsertion("bob", { mechanism: 2, iterations: 16_384 }),
        upsertion("few", { iterations: 4095 }),
        upsertion("many", { iterations: 16_385 }),
        upsertion("odd", { mechanism: 3 }),
        upsertion("twice"),
        upsertion("twice", { mechanism: 2 }),
        upsertion(""),
      ],
    ),
    {
      gone: ErrorCode.RESOURCE_NOT_FOUND,
      alice: ErrorCode.NONE,
      bob: ErrorCode.NONE,
      few: ErrorCode.UNACCEPTABLE_CREDENTIAL,
      many: ErrorCode.UNACCEPTABLE_CREDENTIAL,
      odd: ErrorCode.UNSUPPORTED_SASL_MECHANISM,
      twice: ErrorCode.DUPLICATE_RESOURCE,
      "": ErrorCode.UNACCEPTABLE_CREDENTIAL,
    },
  );
  await world.restart();
  const describe = async (names: readonly string[] | null) => {
    const users = names && names.map((name) => ({ name }));
    const { results } = await world.ask(describeUserScramCredentials, { users });
    return results.map(({ user, errorCode, credentialInfos }) => [user, errorCode, credentialInfos]);
  };
  const unasked = { salt: null, hasKey: false };
  const alice = ["alice", 0, [{ mechanism: 1, iterations: 4096, ...unasked }]];
  const bob = ["bob", 0, [{ mechanism: 2, iterations: 16_384, ...unasked }]];
  assert.deepEqual(await describe(null), [alice, bob]);
  assert.deepEqual(await describe(["carol", "alice", "bob", "bob"]), [
    ["carol", ErrorCode.RESOURCE_NOT_FOUND, []],
    alice,
    ["bob", ErrorCode.DUPLICATE_RESOURCE, []],
  ]);
  assert.deepEqual(await alter([{ name: "alice", mechanism: 1 }], []), { alice: 0 });
  assert.deepEqual((await describe([]))!.map(([user]) => user), ["bob"]);
  await world.controller.shutdown();
});

Deno.test("altering or describing 100,000 unknown users returns one result per distinct user", async () => {
  const world = await World.start();
  const absent = Array.from({ length: 100_000 }, (_, index) => ({ name: `absent-${index}`, mechanism: 1 }));
  const repeated = [...absent, absent[0]!];
  const codes = new Set([ErrorCode.DUPLICATE_RESOURCE, ErrorCode.RESOURCE_NOT_FOUND]);
  const altered = await world.ask(alterUserScramCredentials, { deletions: repeated, upsertions: [] });
  const described = await world.ask(describeUserScramCredentials, { users: repeated });
  for (const { results } of [altered, described]) {
    assert.deepEqual(results.map(({ user }) => user), absent.map(({ name }) => name));
    assert.deepEqual(new Set(results.map(({ errorCode }) => errorCode)), codes);
    assert.equal(results[0]!.errorCode, ErrorCode.DUPLICATE_RESOURCE);
  }
  await world.controller.shutdown();
});
