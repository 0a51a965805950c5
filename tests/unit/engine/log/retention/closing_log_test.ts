/** A retention pass may still be running when a node closes its logs. */

import assert from "node:assert/strict";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchAt, openTinyLog } from "../../../../harness/log_world.ts";

Deno.test("retention that runs at any moment of a close leaves a log that reopens with no recovery or corruption event", async () => {
  const config = { segmentBytes: 3 * batchAt([0, 0]).length };
  for (const expiredTo of [3, 9]) {
    for (let delay = 0, wasClosed = false; !wasClosed; delay++) {
      const disk = new CrashDisk();
      const { log } = await openTinyLog(disk, { config });
      for (let offset = 0; offset < 9; offset++) appended(log.appendAsFollower(batchAt([offset, offset])));
      await log.flusher.idle();
      const closing = log.close();
      for (let step = 0; step < delay; step++) await Promise.resolve();
      wasClosed = log.closed;
      log.expireTo(expiredTo, 0);
      assert(await closing);
      const { logStartOffset } = log;
      const next = await openTinyLog(disk, { config, lastEnd: "closed", recoveryPoint: 9, logStartOffset });
      assert.deepEqual(next.events, []);
      assert.equal(next.log.logStartOffset, logStartOffset);
    }
  }
});
