/** Runs a trial without a broker, as `testStream` and `sluice stream test` do. */

import { isDeepStrictEqual } from "node:util";
import { encodeUtf8, textOf } from "../../../src/common/core/bytes/bytes.ts";
import { addTo } from "../../../src/common/core/collections/lists.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import type { Topology } from "../../../src/stream/graph/topology.ts";
import * as library from "../../../src/stream/index.ts";
import { LocalRun } from "../../../src/stream/local_run.ts";
import type { SinkRecord } from "../../../src/stream/records.ts";
import { orderNotes } from "../../../src/stream/graph/proof/notes.ts";
import type { Any } from "./model/events.ts";
import type { InputRecord, Sources } from "./model/model.ts";
import { declareTree } from "./applications.ts";
import { assumptionsOf, differenceOf, type Judge, type Outcome, type Trial, type Written } from "./trial.ts";

export async function topologyOfTrial(
  { tree, unitMs }: Trial,
  sources: Sources = library,
): Promise<Topology> {
  return topologyOf(await declared(() => declareTree(tree, sources, unitMs)), "app");
}

export const writtenOf = ({ key, value }: Pick<SinkRecord, "key" | "value">): Written => ({
  key: key && textOf(key),
  value: value && textOf(value),
});

export const recordOf = ({ key, value, time }: InputRecord): SinkRecord => ({
  key: key === null ? null : encodeUtf8(key),
  value: value === null ? null : encodeUtf8(value),
  timestamp: time,
  headers: [],
});

/** `partitions` is the number for which the run tries to prove its results. */
export async function runLocally(trial: Trial, partitions = 1, sources: Sources = library): Promise<Outcome> {
  const results = new Map<string, Written[]>();
  const topology = await topologyOfTrial(trial, sources);
  const warnings = orderNotes(topology, assumptionsOf(trial, partitions));
  const run = new LocalRun(topology, {
    wallMs: 0,
    written: (topic, record) => addTo(results, topic, writtenOf(record)),
    failed: ({ record }) => addTo(results, "failed", writtenOf(record)),
    late: ({ store }) => void warnings.push(`late for ${store}`),
    warn: ({ problem }) => void warnings.push(problem),
  });
  for (const record of trial.input) {
    if (run.reads(record.topic)) await run.process(record.topic, recordOf(record));
  }
  return { results, warnings };
}

export const judgeLocally: Judge = async (trial) => differenceOf(trial, await runLocally(trial));

/** Sources that wait give the results of sources that do not, also in applications that the model cannot judge. */
export const judgeWaiting: Judge = async (trial) => {
  const sources = (changes: object): Any => ({
    ...library,
    table: (topic: string, options?: object) => library.table(topic, { ...options, ...changes }),
    stream: (topic: string, options?: object) => {
      const records = library.stream(topic, { ...options, ...changes });
      // Shows when the timers of the source's task fire.
      records.process(({ schedule, forward }) => {
        schedule(10, "stream", (nowMs) => forward({ key: topic, value: `${nowMs}` }));
        return () => {};
      }).to("ticks");
      return records;
    },
  });
  const waited = await runLocally(trial, 1, sources({}));
  const right = await runLocally(trial, 1, sources({ value: "text" }));
  return isDeepStrictEqual(waited.results, right.results) ? null : "the results change when sources wait";
};
