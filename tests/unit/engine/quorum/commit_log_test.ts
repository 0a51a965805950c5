import assert from "node:assert/strict";
import type { LeaderEpoch, Offset } from "../../../../src/common/core/ids.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import { ImageLoader } from "../../../../src/common/metadata/replay/image_loader.ts";
import { CommitLog } from "../../../../src/engine/quorum/commit_log.ts";
import { prepareRecords } from "../../../../src/engine/quorum/appends.ts";
import { ManualTime } from "../../../harness/log_world.ts";

const MANY = 1_000;
/** So many records are read or applied in a turn at most, when each takes a tenth of a millisecond. */
const MOST = 64;

/** Replays one batch that sets many configs; `meanwhile` is called between its turns. */
async function replay(meanwhile: (commits: CommitLog, loader: ImageLoader) => void) {
  const time = new ManualTime();
  const drafts = Array.from({ length: MANY }, (_, index) => {
    const data = { resourceType: 2, resourceName: `topic-${index}`, name: "retention.ms", value: "1" };
    return { type: "ConfigRecord", data } as const;
  });
  const at = { baseOffset: 0 as Offset, epoch: 1 as LeaderEpoch, timestampMs: time.nowMs };
  const { bytes } = await prepareRecords(emptyImage("c"), drafts, {
    at,
    loop: { clock: time.clock, timers: time },
  });
  const loader = new ImageLoader(emptyImage("c"));
  const applied: number[] = [];
  let things = 0;
  let most = 0;
  const work = (done: number) => {
    most = Math.max(most, things += done);
    return done / 10;
  };
  const commits: CommitLog = new CommitLog({
    log: { read: () => Promise.resolve(bytes) },
    platform: {
      clock: time.clock,
      timers: Object.assign(time, {
        work,
        yield: () => {
          things = 0;
          meanwhile(commits, loader);
          return Promise.resolve();
        },
      }),
    },
    startOffset: 0 as Offset,
    loader,
    onBatch: (_batch, updates) => applied.push(...updates!.map(({ change }) => change.configs.length)),
    onFailure: (error) => assert.fail(String(error)),
  });
  commits.commit(MANY as Offset);
  for (let turns = 0; turns < 10 * MANY; turns++) await Promise.resolve();
  return { applied, most, size: loader.image.configs.size, next: commits.nextOffset };
}

Deno.test("a large metadata batch is replayed over several event-loop iterations, and becomes visible in the image atomically", async () => {
  const seen = new Set<number>();
  const { applied, most, size, next } = await replay((commits, loader) => {
    seen.add(loader.image.configs.size);
    assert.equal(commits.nextOffset, 0);
  });
  assert.deepEqual(
    { applied, size, next, seen: [...seen] },
    { applied: [MANY], size: MANY, next: MANY, seen: [0] },
  );
  assert.ok(most > 0 && most <= MOST, `${most} records in one turn`);
});

Deno.test("a snapshot that arrives during the replay of a large batch discards that batch, and replay resumes after the snapshot", async () => {
  let turns = 0;
  const { applied, size, next } = await replay((commits, loader) => {
    if (++turns !== 30) return;
    loader.reset(emptyImage("c"));
    commits.restartAt(5_000 as Offset);
  });
  assert.deepEqual({ applied, size, next }, { applied: [], size: 0, next: 5_000 });
});
