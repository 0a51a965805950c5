/** Whoever has least gets the next partition, and finding that one does not take long in a large group. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Sharing } from "../../../../../src/engine/coordinator/group/consumer/assignors.ts";

Deno.test("Sharing.smallest returns the first member with the fewest partitions, also after a member's count has decreased", async () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(9)), { maxLength: 50 });
  await fc.assert(
    fc.property(fc.array(fc.nat(5), { minLength: 1, maxLength: 10 }), steps, (sizes, changes) => {
      const shares = sizes.map((size) => ({ size }));
      const sharing = new Sharing(shares);
      for (const [grows, at] of changes) {
        const least = Math.min(...shares.map(({ size }) => size));
        assert.equal(sharing.smallest(), shares.find(({ size }) => size === least));
        if (grows) sharing.smallest().size++;
        else {
          shares[at % shares.length]!.size--;
          sharing.forget();
        }
      }
    }),
  );
});

Deno.test("assigning partitions to a thousand members does not scan all members for each partition", () => {
  const [members, partitions] = [1_000, 10_000];
  let looks = 0;
  const shares = Array.from({ length: members }, () => ({
    had: 0,
    get size() {
      looks++;
      return this.had;
    },
  }));
  const sharing = new Sharing(shares);
  for (let partition = 0; partition < partitions; partition++) sharing.smallest().had++;
  assert.ok(shares.every(({ had }) => had === partitions / members));
  assert.ok(looks < 5 * partitions, `${looks} looks for ${partitions} partitions`);
});
