import assert from "node:assert/strict";
import { DeadLetterWriter } from "../../../../../src/engine/broker/shares/dead_letters.ts";
import { DeadLetterConfig } from "../../../../../src/common/core/dead_letters.ts";
import { Prng } from "../../../../simulator/prng.ts";

Deno.test("each dead-letter record gets five write attempts, even after an earlier record was dropped", async () => {
  const counters = { deadLetterFailures: 0 };
  // The creation of the dead-letter topic never succeeds.
  const broker = {
    platform: { timers: { sleep: () => Promise.resolve() }, random: new Prng(1) },
    config: new Map<string, unknown>([[DeadLetterConfig.prefix, ""], [DeadLetterConfig.createsTopics, true]]),
    metadata: { topic: () => undefined },
    autoTopics: { create() {} },
    shares: { counters },
  };
  const failuresAtDrop: number[] = [];
  const done = Promise.withResolvers<void>();
  const state = {
    deadLetters: [{ first: 0, last: 0 }],
    onDeadLetters(offset: number) {
      failuresAtDrop.push(counters.deadLetterFailures);
      this.deadLetters = offset === 0 ? [{ first: 1, last: 1 }] : [];
      if (offset === 1) done.resolve();
    },
  };
  const share = {
    refresh: () => state,
    config: { hasDeadLetters: true, deadLetterTopic: "dlq" },
    warn() {},
    flush() {},
  };
  new DeadLetterWriter(broker as never, share as never).start();
  await done.promise;
  assert.deepEqual(failuresAtDrop, [5, 10]);
});
