import assert from "node:assert/strict";
import { shrinkGradually } from "../../../../src/engine/log/retention/gradual_removal.ts";
import type { LogContext } from "../../../../src/engine/log/log_context.ts";

const MIB = 1024 * 1024;

/** Shrinks a file on a disk that takes 3 ms for a step, during which the node writes `writtenBytes`. */
async function shrink(size: number, writtenBytes: number) {
  const cutsMib: number[] = [];
  const pausesMs: number[] = [];
  const activity = { writtenBytes: 0 };
  const cut = (to: number) => {
    activity.writtenBytes += writtenBytes;
    return Promise.resolve(void cutsMib.push(to / MIB));
  };
  const context = {
    activity,
    disk: { exists: () => true, fileSize: () => size, open: () => ({ size, shrink: cut, close() {} }) },
    clock: { monotonicMs: () => 3 * cutsMib.length },
    timers: { sleep: (delayMs: number) => Promise.resolve(void pausesMs.push(delayMs)) },
  };
  await shrinkGradually(context as unknown as LogContext, "/data/t-0/0.log.deleted");
  return { cutsMib, pausesMs };
}

// A follower got zeros from its leader: they were sent from a page that the removal of the segment had cut.
Deno.test("an idle node shrinks a deleted file without pauses, in steps that end at 2 MiB boundaries", async () => {
  assert.deepEqual(await shrink(7 * MIB + 123, 0), { cutsMib: [6, 4, 2], pausesMs: [] });
});

Deno.test("a busy node frees more than it writes, and leaves half of the disk's time to writers", async () => {
  assert.deepEqual(await shrink(40 * MIB, 10 * MIB), { cutsMib: [38, 26, 14, 2], pausesMs: [3, 3, 3] });
});
