/** The health of a log under random events, beside a model that tracks each offset on its own. */

import assert from "node:assert/strict";
import {
  CORRUPTION_KINDS,
  type CorruptionKind,
  type Health,
  type HealthEvent,
  HEALTHY,
  mayLose,
  savedHealth,
  stepHealth,
} from "../../../../../src/engine/log/corruption/health.ts";
import { seeds } from "../../../../harness/sample.ts";

const OFFSETS = Array.from({ length: 12 }, (_, offset) => offset);

function after(...events: HealthEvent[]): Health {
  return events.reduce(stepHealth, HEALTHY);
}

Deno.test("the corrupt ranges of a log match a model of single offsets, and survive a restart", () => {
  for (const seed of seeds({ gate: 100, long: 5_000 })) {
    let state = seed % 2147483646 + 1;
    const below = (limit: number) => (state = state * 48271 % 2147483647) % limit;
    const model = OFFSETS.map(() => new Set<CorruptionKind>());
    let health = HEALTHY;
    for (let step = 0; step < 40; step++) {
      const from = below(OFFSETS.length);
      const span = { from, to: from + 1 + below(OFFSETS.length - from) };
      const kind = CORRUPTION_KINDS[below(CORRUPTION_KINDS.length)]!;
      const change = (before: CorruptionKind[], next?: CorruptionKind) => () => {
        for (const kinds of model.slice(span.from, span.to)) {
          for (const one of before) kinds.delete(one);
          if (next !== undefined) kinds.add(next);
        }
      };
      const cases: [HealthEvent, () => void][] = [
        [{ type: "marked", range: { ...span, kind } }, change([], kind)],
        [{ type: "cleared", span, kinds: [kind] }, change([kind])],
        [{ type: "lost", span }, change(["missing"], mayLose(health, span) ? "accepted" : "lost")],
        [{ type: "accepted", span }, change(["lost"], "accepted")],
        [{ type: "restored", span }, change(["lost", "accepted"], "missing")],
        [
          { type: "allAccepted" },
          () => model.forEach((kinds) => kinds.delete("lost") && kinds.add("accepted")),
        ],
        [
          { type: "truncated", offset: from, expectedEnd: 0 },
          () => model.slice(from).forEach((one) => one.clear()),
        ],
        [{ type: "repairEnded" }, () => {}],
      ];
      const [event, applyToModel] = cases[below(cases.length)]!;
      health = stepHealth(health, event);
      applyToModel();
      for (const { ranges } of [health, savedHealth({ ...health, expectedEnd: 0 })]) {
        const found = OFFSETS.map((at) =>
          ranges.filter(({ from, to }) => from <= at && at < to).map(({ kind }) => kind).sort()
        );
        assert.deepEqual(found, model.map((kinds) => [...kinds].sort()), `seed ${seed}, ${event.type}`);
      }
    }
  }
});

Deno.test("a deletion forgets accepted losses and ends repairs, but other losses are still reported", () => {
  const kinds = ["accepted", "missing", "lost", "missing"] as const;
  const marks = kinds.map((kind, from) => ({ type: "marked", range: { kind, from, to: from + 1 } } as const));
  const { ranges } = after(...marks, { type: "deleted", offset: 3 });
  assert.deepEqual(ranges.map(({ kind }) => kind), ["repaired", "lost", "missing"]);
});

Deno.test("copying a log again does not hide an earlier loss of its last records", () => {
  const recopying = { type: "recopying", offset: 8, logEndOffset: 5 } as const;
  const lost = { type: "endLost", offset: 9, formerEpochs: [] } as const;
  assert.deepEqual(after(recopying, recopying).end, { name: "recopying", expected: 8 });
  assert.deepEqual(after(lost, recopying).end, { name: "short", expected: 9 });
  assert.deepEqual(after(recopying, lost).end, { name: "short", expected: 9 });
  assert.equal(after(lost, { type: "endReached", logEndOffset: 9 }).end.name, "whole");
  assert.throws(() => after(lost, { type: "endReached", logEndOffset: 8 }), /has not reached its end/);
});

Deno.test("an accepted loss covers only the running repair", () => {
  const span = { from: 2, to: 4 };
  const missing = { type: "marked", range: { ...span, kind: "missing" } } as const;
  assert.equal(mayLose(after({ type: "allAccepted" }, missing), span), false);
  assert.equal(mayLose(after(missing, { type: "allAccepted" }), span), true);
  assert.equal(mayLose(after(missing, { type: "allAccepted" }, { type: "repairEnded" }), span), false);
});
