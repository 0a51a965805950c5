/** Runs a trial with the real runtime and a real node, under virtual time. */

import { messageOf } from "../../../src/common/core/errors.ts";
import { Prng } from "../prng.ts";
import { orderNotes } from "../../../src/stream/graph/proof/notes.ts";
import { PARTITIONERS } from "../../../src/client/partitioner.ts";
import { Flow, keyGroupsOf } from "../../../src/stream/graph/flow.ts";
import { repartitionOf, type Topology } from "../../../src/stream/graph/topology.ts";
import { usesTime } from "../../../src/stream/graph/upstream.ts";
import type { Host } from "../scheduler.ts";
import { recordOf, topologyOfTrial, writtenOf } from "./local_trial.ts";
import type { InputRecord } from "./model/model.ts";
import { topicOf } from "./applications.ts";
import { StreamLab } from "./stream_lab.ts";
import {
  assumptionsOf,
  differenceOf,
  extractsTime,
  type Judge,
  type Outcome,
  passedTopicsOf,
  sinksOf,
  sourcesOf,
  type Trial,
  type Written,
} from "./trial.ts";

/** Longer than stream time takes to get through one subtopology of an application whose input has ended. */
const QUIET_MS = 2_000;

/**
 * Whether a source topic meets a stateful operator's repartition topic only in a sink. The manual tells users to set the
 * application's `key.partitioner` for such a merge.
 */
function mergesSourceBehindState(topology: Topology): boolean {
  const withoutSources = keyGroupsOf(topology).filter(({ sources }) => sources.length === 0).flatMap((
    { own },
  ) => own);
  return [...new Flow(topology).topicsByKeyedNode().values()].some((topics) =>
    topics.some((topic) => withoutSources.includes(topic)) &&
    topics.some((topic) => !repartitionOf(topology, topic))
  );
}

async function runTrial(lab: StreamLab, trial: Trial, lingerMs: number): Promise<Outcome> {
  const { tree, schedule } = trial;
  const prng = new Prng(trial.seed);
  const topology = await topologyOfTrial(trial);
  const topics = ["global", ...sourcesOf(tree).map(topicOf)];
  // A partitioner cannot be detected in a nearly empty topic, so the manual tells users to state it.
  await lab.createTopics(
    topics,
    schedule.partitions,
    schedule.backlog < 1 ? { "key.partitioner": schedule.hash } : {},
  );
  await lab.createTopics([...sinksOf(tree), ...passedTopicsOf(tree)], schedule.partitions);

  const extracted = sourcesOf(tree).filter(extractsTime).map(topicOf);
  const produce = (topic: string, records: readonly InputRecord[]) => {
    const nowMs = lab.client.options.clock.wallMs();
    return lab.produce(
      topic,
      records.map((one) => {
        const record = recordOf(extracted.includes(topic) ? { ...one, time: nowMs } : one);
        return { ...record, partition: PARTITIONERS[schedule.hash](record.key!, schedule.partitions) };
      }),
    );
  };
  const input = trial.input.filter(({ topic }) => topics.includes(topic));
  const first = input.findIndex(({ topic }) => topic !== "global");
  const isBacklog = (index: number) => index < Math.max(first, schedule.backlog * input.length);
  for (const topic of prng.chance(0.5) ? topics : topics.toReversed()) {
    const records = input.filter((one, index) => isBacklog(index) && one.topic === topic);
    while (records.length > 0) await produce(topic, records.splice(0, 1 + prng.below(12)));
  }

  const fetcher = schedule.hasSmallFetches ? { partitionMaxBytes: 1 } : {};
  const { commitIntervalMs } = schedule;
  const partitioner = mergesSourceBehindState(topology) ? schedule.hash : null;
  const start = () =>
    lab.start({ topology, fetcher, partitioner, commitIntervalMs, deadLetterTopic: "failed" });
  const instances = Array.from({ length: schedule.instances }, start);
  const disturb = async () => {
    for (let left = schedule.kills; left > 0; left--) {
      await lab.sleep(prng.below(1_200));
      const { instance, kill } = instances.shift()!;
      if (prng.chance(0.3)) await instance.stop();
      kill();
      instances.push(start());
    }
  };
  const feed = async () => {
    for (const record of input.filter((_, index) => !isBacklog(index))) {
      if (prng.chance(0.3)) await lab.sleep(prng.below(200));
      await produce(record.topic, [record]);
    }
  };
  // Only the marks of such a commit tell what was processed. The next commit follows too soon for a random kill.
  let isDone = false;
  const killAtSkip = async () => {
    if (schedule.kills === 0 || !await lab.untilSkipped(topology, () => isDone)) return;
    for (const { kill } of instances.splice(0)) {
      kill();
      instances.push(start());
    }
  };
  const killed = killAtSkip();
  await Promise.all([disturb(), feed()]);
  await lab.untilDone(
    topology,
    topology.subtopologies.some(usesTime) ? QUIET_MS * topology.subtopologies.length + lingerMs : 200,
  );
  isDone = true;
  await killed;

  const results = new Map<string, Written[]>();
  for (const topic of sinksOf(tree)) results.set(topic, (await lab.read(topic)).map(writtenOf));
  return {
    results,
    warnings: [...orderNotes(topology, assumptionsOf(trial, schedule.partitions)), ...lab.warnings],
  };
}

/** An application that uses time runs on for `lingerMs` after its last results are due. */
export function runInCluster(host: Host, trial: Trial, { lingerMs = 0 } = {}): Promise<Outcome> {
  const lab = new StreamLab(host, trial.seed);
  return lab.run(() => runTrial(lab, trial, lingerMs));
}

export const judgeInCluster = (host: Host): Judge => (trial) =>
  runInCluster(host, trial).then((outcome) => differenceOf(trial, outcome), messageOf);
