/**
 * Random histories of a group shard: whatever clients, the log and time do, the invariants of history.ts hold. Among
 * them: every request is answered exactly once; generations do not go back; a generation has one leader; members of
 * a stable generation have assignments; a commit is acknowledged when it is in the log, and what is in the log is
 * what is fetched; a shard that reads the log is in the same state.
 */

import * as fc from "fast-check";
import type { GroupConfig } from "../../../../../src/engine/coordinator/group/types.ts";
import { type Happening, History } from "./history.ts";

const happening = fc.tuple(fc.nat(99), fc.nat(99), fc.nat(999));

async function holds(config: Partial<GroupConfig>, runs: number): Promise<void> {
  await fc.assert(
    fc.property(
      fc.array(happening, { minLength: 1, maxLength: 400, size: "max" }),
      (happenings: Happening[]) => {
        const history = new History(config);
        for (const each of happenings) history.happen(each);
        history.finish();
      },
    ),
    { numRuns: runs },
  );
}

Deno.test("a group coordinator shard keeps its invariants under random sequences of requests and events", () =>
  holds({}, 150));

Deno.test("a group coordinator shard keeps its invariants under random requests with an initial rebalance delay (KIP-134)", () =>
  holds({ initialRebalanceDelayMs: 1_000 }, 100));

Deno.test("a group coordinator shard keeps its invariants under random requests with group.max.size=2 (KIP-389)", () =>
  holds({ maxSize: 2 }, 100));

Deno.test("a group coordinator shard keeps its invariants under random requests with a 40-byte limit on group metadata records", () =>
  holds({ maxRecordBytes: 40 }, 100));

Deno.test("a group coordinator shard keeps its invariants under random requests with a 2 s offset retention (KIP-211)", () =>
  holds({ offsetsRetentionMs: 2_000, offsetsRetentionCheckIntervalMs: 500 }, 100));
