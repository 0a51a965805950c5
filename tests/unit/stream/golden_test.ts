/** What Kafka Streams made of the same records, as scripts/golden/java/CaptureStreams.java recorded it. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { decodeUtf8, encodeUtf8, textOf } from "../../../src/common/core/bytes/bytes.ts";
import { isSameList } from "../../../src/common/core/collections/lists.ts";
import { LocalRun } from "../../../src/stream/local_run.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import type { SinkRecord } from "../../../src/stream/records.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import { DiskRun } from "./disk_run.ts";
import { goldenCases, isAtJoinEdge } from "./golden_cases.ts";
import { MovingRun } from "./moving_run.ts";

/** Topic, key, value and timestamp. */
type Line = [string, string | null, string | null, number];

const folder = Deno.env.get("SLUICE_GOLDEN_STREAMS") ??
  fileURLToPath(new URL("../../golden/streams", import.meta.url));

const bytesOf = (text: string | null) => text === null ? null : encodeUtf8(text);

function readable(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null;
  const text = textOf(bytes);
  // deno-lint-ignore no-control-regex -- Bytes that are no text are written as digits.
  return text !== null && !/[\x00-\x1f\x7f]/.test(text) ? text : `0x${bytes.toHex()}`;
}

/** A task that begins elsewhere begins its timers of the wall clock anew, in Kafka Streams too. */
const hasTimers = (name: string) => name === "process-wall-clock-time";

/** After `suppress`, Kafka Streams subtracts values that it has never added. suppress_test.ts checks ours. */
const comparedValue = (name: string, value: string | null) =>
  name === "suppress-groupBy" ? value?.replace(/-i\d+/g, "") ?? null : value;

/**
 * Kafka Streams may emit an unmatched record some records after its window has closed. We emit it at once, so that the
 * order does not depend on other keys. And it emits a record that comes behind its window at once, where we wait for
 * the end of the grace.
 */
const isUnmatched = (name: string, [, , value]: Line) =>
  /^stream-(left|outer)Join/.test(name) && /null/.test(value ?? "");

/** Kafka Streams may give wrong results for these applications, so their records fail here. */
const REFUSED: Readonly<Record<string, RegExp>> = {
  "table-chain": /both sides of a join come from the same table/,
  "table-transformValues-groupBy": /transformValues with stores would run again/,
  "versioned-mapValues-kept": /an older version of a row would replace a newer one/,
};

const all = Object.entries(goldenCases).flatMap(([name, declare]) => [
  { name, declare, how: "", Run: LocalRun },
  ...(hasTimers(name) ? [] : [
    { name, declare, how: " although its tasks always move", Run: MovingRun },
    { name, declare, how: " with its stores on disk", Run: DiskRun },
  ]),
]);

for (const { name, declare, how, Run } of all) {
  const compare = async () => {
    const written: Line[] = [];
    const topology = topologyOf(await declared(declare), "app");
    const run = new Run(topology, {
      wallMs: 0,
      written: (topic: string, { key, value, timestamp }: SinkRecord) =>
        void written.push([topic, readable(key), readable(value), timestamp]),
      failed: ({ error }) => {
        throw error;
      },
    });
    // Internal topics have other forms, and the time of a tombstone in a
    // changelog means nothing. Kafka Streams' changelogs of histories lose the last value of a key when they are compacted
    // after a late change, and ours do not.
    const hasStore = topology.subtopologies.some(({ stores }) =>
      stores.some(({ changelog }) =>
        changelog.topic === "app-store-changelog" && changelog.historyMs === undefined
      )
    );
    const hasWindows = topology.subtopologies.some(({ stores }) =>
      stores.some(({ spec }) => spec.retentionMs !== null)
    );
    const lines = decodeUtf8File(`${folder}/${name}.jsonl`);
    // After a quiet time, Kafka Streams expires the windows of `emit: "onClose"` before it has emitted them.
    const emitted = new Set(lines.flatMap(([, ...expected]) => expected.map(([, key]) => key)));
    const isLostThere = ([topic, key]: Line) =>
      name.includes("-final") && topic === "out" && !emitted.has(key);
    /** What we have written, and Kafka Streams has yet to. */
    let earlier: Line[] = [];
    /** What Kafka Streams has written, and we have yet to. */
    let later: Line[] = [];
    for (const [index, [[topic, key, value, timestamp], ...expected]] of lines.entries()) {
      written.length = 0;
      if (topic === null) await run.tick(run.wallMs + timestamp);
      else await run.process(topic, { key: bytesOf(key), value: bytesOf(value), timestamp, headers: [] });
      const isCompared = ([topic]: Line) =>
        !topic.startsWith("app-") || (hasStore && topic === "app-store-changelog");
      const withoutTime = ([topic, key, value, timestamp]: Line): Line => [
        topic,
        key,
        comparedValue(name, value),
        topic.startsWith("app-") && value === null ? 0 : timestamp,
      ];
      // Kafka Streams leaves expired windows to the retention of the changelog. We remove them with tombstones.
      const isExpiry = ([topic, key, value]: Line) =>
        hasWindows && topic.startsWith("app-") && value === null && !expected.some((line) => line[1] === key);
      const ofTopic = (lines: Line[]) =>
        lastChanges(lines.filter((line) => isCompared(line) && !isExpiry(line))).map(withoutTime).sort((
          [one],
          [other],
        ) => one < other ? -1 : one > other ? 1 : 0);
      const without = (lines: Line[], others: Line[]) =>
        lines.filter((line) => !others.some((other) => isSameList(other, line)));
      const waiting = without(expected, [...written, ...earlier])
        .filter((line) => isUnmatched(name, line) && line[3] === timestamp && line[2]!.includes(value!));
      const apart = without(written, expected).filter((line) => isUnmatched(name, line));
      const ahead = without(apart, later);
      const due = without(expected, [...earlier, ...waiting]);
      later = [...without(later, written), ...waiting];
      earlier = [...without(earlier, expected), ...ahead];
      assert.deepEqual(
        ofTopic(without(written, apart).filter((line) => !isLostThere(line) && !isAtJoinEdge(name, line[2]))),
        ofTopic(due),
        `record ${index} of ${name}: ${topic} ${key} ${value}`,
      );
    }
    assert.deepEqual([...earlier, ...later], []);
  };
  const refusal = REFUSED[name];
  if (refusal === undefined) Deno.test(`${name} gives the records that Kafka Streams gives${how}`, compare);
  else {
    Deno.test(`${name} fails instead of giving a wrong result${how}`, () => assert.rejects(compare, refusal));
  }
}

/** Kafka Streams was recorded without its cache. A changelog needs the last change of each key before a commit. */
function lastChanges(lines: readonly Line[]): Line[] {
  const changes = new Map(lines.filter(([topic]) => topic.startsWith("app-")).map((line) => [line[1], line]));
  return [...lines.filter(([topic]) => !topic.startsWith("app-")), ...changes.values()];
}

function decodeUtf8File(path: string): [[string | null, string | null, string | null, number], ...Line[]][] {
  const bytes = Deno.readFileSync(path);
  return decodeUtf8(bytes, 0, bytes.length).trim().split("\n").map((line) => JSON.parse(line));
}
