/** The counters by user stay bounded, and their sums stay complete. */

import assert from "node:assert/strict";
import { sum } from "../../../../src/common/core/collections/lists.ts";
import { Prng } from "../../../simulator/prng.ts";
import { UserAccounts } from "../../../../src/engine/server/user_accounts.ts";

Deno.test("between two samples, the series grow by all traffic together, and the sum of the others never falls", () => {
  const [random, accounts] = [new Prng(1), new UserAccounts()];
  let [before, othersBefore] = [new Map<string, number>(), 0];
  for (let round = 0; round < 200; round++) {
    const { counters } = accounts.of(`user-${random.below(10)}`);
    const bytes = random.below(1_000 * round + 1);
    counters.requests++;
    counters.receivedBytes += bytes;
    const samples = accounts.sample(3);
    const named = samples.filter(({ user }) => user !== null);
    const others = samples.find(({ user }) => user === null)?.receivedBytes ?? 0;
    assert.ok(named.length <= 3 && others >= othersBefore);
    const growth = sum(named.map(({ user, receivedBytes }) => receivedBytes - (before.get(user!) ?? 0)));
    assert.equal(growth + others - othersBefore, bytes);
    before = new Map(Array.from(accounts.all(), ({ user, counters }) => [user, counters.receivedBytes]));
    othersBefore = others;
  }
});

Deno.test("the account of a user without connections is dropped after an hour", () => {
  const accounts = new UserAccounts();
  accounts.of("gone");
  const kept = [0, 3_599_999, 3_600_000].map((
    nowMs,
  ) => (accounts.dropIdle(nowMs), accounts.sample(10).length));
  assert.deepEqual(kept, [1, 1, 0]);
});
