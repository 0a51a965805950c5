/** The assignor `simple` of share groups (KIP-932). */

import assert from "node:assert/strict";
import { assignShares } from "../../../../../src/engine/coordinator/group/share/assignor.ts";
import type { Assignment } from "../../../../../src/engine/coordinator/group/types.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { finish } from "../../../../../src/common/core/work/steps.ts";

const [A, B] = ["a", "b"] as Uuid[] as [Uuid, Uuid];
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);
const namesOf = (assignment: Assignment) =>
  [...assignment].flatMap(([id, all]) => all.map((one) => `${id}-${one}`));

Deno.test("the share assignor gives each partition equally many members, balances member loads within one, and is stable when rerun", () => {
  const prng = new Prng(1);
  let before = new Map<string, Assignment>();
  for (let round = 0; round < 1000; round++) {
    const topics = new Map([[A, upTo(1 + prng.below(6))], [B, upTo(prng.below(4))]]);
    const ids = upTo(14).filter((index) => index === 0 || prng.chance(0.5)).map(String);
    const assign = () =>
      finish(assignShares(
        ids.map((id) => ({ memberId: id, topicIds: new Set([A, B]), before: before.get(id) ?? new Map() })),
        topics,
      ));
    before = assign();
    const shares = [...before.values()].map(namesOf);
    const sharing = Math.ceil(ids.length / namesOf(topics).length);
    for (const name of namesOf(topics)) {
      assert.equal(shares.filter((share) => share.includes(name)).length, sharing);
    }
    const sizes = shares.map(({ length }) => length);
    assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1);
    assert.deepEqual(assign(), before);
  }
});

Deno.test("members with different subscriptions get only their own topics", () => {
  const members = [[A], [A, B], []].map((ids, index) => ({
    memberId: `${index}`,
    topicIds: new Set(ids),
    before: new Map(),
  }));
  const result = finish(assignShares(members, new Map([[A, [0, 1]], [B, [0, 1]]])));
  assert.deepEqual([...result.values()].map(namesOf), [["a-0"], ["a-1", "b-0", "b-1"], []]);
});
