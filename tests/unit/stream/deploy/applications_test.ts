/** What the records of the topic of deployed applications mean, and what a broker does about it. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { changesTo } from "../../../../src/stream/deploy/host.ts";
import { PrintedLines } from "../../../../src/stream/deploy/printed_lines.ts";
import { ManualTime } from "../../../harness/log_world.ts";
import {
  type ApplicationRecord,
  Applications,
  deployment,
  pause,
  removal,
  report,
} from "../../../../src/client/stream_applications.ts";

/** Applications after these records, the first at offset 0. */
function applicationsAfter(records: readonly ApplicationRecord[]): Applications {
  const applications = new Applications();
  records.forEach((record, offset) =>
    applications.apply({ headers: [], timestamp: 1_000, ...record, offset })
  );
  return applications;
}

const failing = { state: "failing", reason: "no luck", lastError: "no luck", tasks: [], version: 0 } as const;

Deno.test("an application's state combines its last deployment with the brokers' reports", () => {
  const records = [...deployment("a", "one", { guarantee: "at-least-once" }), report("a", 3, failing)];
  const [first, ...others] = applicationsAfter(records).all;
  assert.deepEqual(others, []);
  assert.deepEqual(first, {
    name: "a",
    text: "one",
    flags: { guarantee: "at-least-once" },
    version: 0,
    deployedBy: null,
    deployedMs: 1_000,
    isPaused: false,
    instances: new Map([[3, failing]]),
  });
  const later = applicationsAfter([...records, pause("a", true), ...deployment("a", "two", {})]).get("a")!;
  assert.deepEqual([later.text, later.version, later.isPaused], ["two", 4, false]);
});

Deno.test("after its removal records, an application is no longer listed", () => {
  const records = [...deployment("a", "one", {}), report("a", 3, failing)];
  const application = applicationsAfter(records).get("a")!;
  assert.deepEqual(applicationsAfter([...records, ...removal(application)]).all, []);
});

Deno.test("malformed or unknown records in the applications topic are skipped, and valid deployments are still listed", () => {
  const record = (key: string, value: string) => ({ key: encodeUtf8(key), value: encodeUtf8(value) });
  const applications = applicationsAfter([
    ...deployment("a", "one", {}),
    record("program/x y", "text"),
    record("instance/a/one", "{}"),
    record("instance/a/1", "{"),
    record("instance/a/2", '{"state":"dancing"}'),
    record("what", "is this"),
  ]);
  assert.deepEqual(applications.all.map(({ name, instances }) => [name, instances.size]), [["a", 0]]);
});

Deno.test("a broker stops paused, removed and redeployed applications, and starts missing ones", () => {
  const wanted = applicationsAfter([
    ...deployment("same", "", {}),
    ...deployment("newer", "", {}),
    ...deployment("paused", "", {}),
    ...deployment("missing", "", {}),
    pause("paused", true),
  ]).all;
  const running = new Map(
    [["same", 0], ["newer", 1], ["paused", 4], ["gone", 9]].map(([name, version]) =>
      [name as string, { program: { version: version as number } }] as const
    ),
  );
  const { ends, starts } = changesTo(wanted, running);
  assert.deepEqual(ends, ["newer", "paused", "gone"]);
  assert.deepEqual(starts.map(({ name }) => name), ["missing", "newer"]);
});

Deno.test("a burst of output is stored whole, and of a flood the last lines of each second with the number of the others", () => {
  const time = new ManualTime();
  const stored: string[] = [];
  const lines = new PrintedLines({ clock: time.clock, timers: time }, (line) => stored.push(line));
  const numbers = Array.from({ length: 1_300 }, (_, index) => `${index}`);
  for (const line of numbers) lines.take(line);
  time.advance(1_000);
  assert.deepEqual(stored.splice(0), [
    ...numbers.slice(0, 1_000),
    "250 lines were dropped",
    ...numbers.slice(-50),
  ]);
  lines.take("x".repeat(5_000));
  assert.deepEqual(stored.splice(0), [`${"x".repeat(4_096)} [904 characters were dropped]`]);

  for (let tick = 0; tick < 1_000; tick++, time.advance(100)) for (const line of numbers) lines.take(line);
  assert.ok(stored.length < 101 * 102, `${stored.length} lines in 100 s`);
});
