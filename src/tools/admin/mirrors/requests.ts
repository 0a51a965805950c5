/** The requests that the mirror operations share. */

import { callController } from "../../../client/admin/call.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { isConnectionError, mustSucceed, NotServedError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { compareTexts, sum } from "../../../common/core/collections/lists.ts";
import {
  alterMirror,
  describeMirrors,
  type MirrorAction,
  type MirrorDescription,
  type MirrorNotice,
  type PartitionProgress,
  type PromotedPartition,
} from "../../../common/protocol/own/mirrors.ts";
import type { Encodable } from "../../../common/protocol/schema.ts";
import { OperationError } from "../errors.ts";
import { string } from "../schema.ts";

export const mirrorName = string({
  description: "The name of a mirror.",
  minLength: 1,
  maxLength: 249,
  pattern: /^[a-zA-Z0-9._-]+$/,
  examples: ["production"],
});

export type MirrorChange = Partial<Encodable<typeof alterMirror.request>> & {
  readonly name: string;
  readonly action: MirrorAction;
};

export async function sendChange(cluster: Cluster, change: MirrorChange) {
  const response = await callController(cluster, alterMirror, { clientConfigs: [], ...change });
  mustSucceed(
    `cannot ${change.action === "seal" ? "promote" : change.action} mirror "${change.name}"`,
    response,
  );
  return response;
}

/** Has the brokers check the permission to change a mirror, before an operation waits or reads for long. */
export async function checkPermission(cluster: Cluster, name: string): Promise<void> {
  await sendChange(cluster, { name, action: "alter", validateOnly: true });
}

type Query = Encodable<typeof describeMirrors.request>;

/**
 * Queries all brokers, and merges their responses. Each unpromoted partition appears once. `unsupported` lists the
 * brokers of Apache Kafka.
 */
export async function queryMirrors(cluster: Cluster, query: Query = {}) {
  await cluster.refresh([]);
  const unsupported: number[] = [];
  const failures: unknown[] = [];
  const timeoutMs = cluster.options.requestTimeoutMs + (query.sourceTimeoutMs ?? 0);
  const responses = (await Promise.all([...cluster.brokers.keys()].map(async (id) => {
    try {
      const response = await cluster.send(id, describeMirrors, query, { timeoutMs });
      mustSucceed("cannot describe mirrors", response);
      return [response];
    } catch (error) {
      if (error instanceof NotServedError) unsupported.push(id);
      else if (isConnectionError(error)) failures.push(error);
      else throw error;
      return [];
    }
  }))).flat().sort((a, b) => a.metadataOffset - b.metadataOffset);
  if (responses.length === 0 && failures.length > 0) throw failures[0];
  const views = Map.groupBy(responses.flatMap(({ mirrors }) => mirrors), ({ name }) => name);
  const names = (responses.at(-1)?.mirrors ?? []).map(({ name }) => name).sort(compareTexts);
  return {
    mirrors: names.map((name) => merged(views.get(name)!, query)),
    unsupported,
    isSupported: responses.length > 0 || unsupported.length === 0,
  };
}

/** `views` come from different brokers, the one with the newest metadata last. */
function merged(views: readonly MirrorDescription[], { synchronize }: Query): MirrorDescription {
  const newest = views.at(-1)!;
  const reported = new Map(views.flatMap(({ partitions }) => partitions).map((one) => [keyOf(one), one]));
  const leaders = views.filter(({ partitions }) => partitions.length > 0);
  const rates = leaders.map(({ copyRate }) => copyRate);
  const times = leaders.map(({ remainingMs }) => remainingMs);
  const topics = newest.topics.toSorted((a, b) => compareTexts(a.name, b.name));
  return {
    ...newest,
    topics,
    isSynchronized: views.some(({ isSynchronized }) => isSynchronized),
    notices: views.flatMap(({ notices }) => notices),
    comparedTopics: Math.max(...views.map((one) => one.comparedTopics)),
    comparedGroups: Math.max(...views.map((one) => one.comparedGroups)),
    comparedSchemas: Math.max(...views.map((one) => one.comparedSchemas)),
    startOffsets: views.flatMap(({ startOffsets }) => startOffsets),
    promoted: synchronize ? promotedOf(topics, views.flatMap(({ promoted }) => promoted)) : [],
    copyRate: rates.includes(-1) ? -1 : sum(rates),
    remainingMs: times.includes(-1) ? -1 : Math.max(0, ...times),
    partitions: topics.flatMap(({ name: topic, state, partitionCount }) =>
      Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }))
        .flatMap((place) => reported.get(keyOf(place)) ?? (state === "promoted" ? [] : unreported(place)))
    ),
  };
}

/** A partition that is no longer copied is unknown, unless a broker has reported a result. */
function promotedOf(
  topics: MirrorDescription["topics"],
  reported: readonly PromotedPartition[],
): PromotedPartition[] {
  const reason = "no result has arrived in time, or the mirror is paused";
  const unknown = topics.filter(({ state }) => state !== "mirroring").flatMap((
    { name: topic, partitionCount },
  ) =>
    Array.from(
      { length: partitionCount },
      (_, partition) => ({ topic, partition, result: "unknown", reason }),
    )
  );
  return [...new Map([...unknown, ...reported].map((one) => [keyOf(one), one])).values()];
}

function unreported(place: Pick<PartitionProgress, "topic" | "partition">): PartitionProgress {
  return {
    ...place,
    state: "unknown",
    endOffset: -1,
    sourceEndOffset: -1,
    lag: -1,
    lagMs: -1,
    isCaughtUp: false,
    openTransactions: 0,
    problem: "no local leader has responded",
    missed: [],
    firstOffset: 0,
    doubt: null,
  };
}

export function mirrorsUnsupported(): OperationError {
  return new OperationError(
    "missing",
    "this cluster cannot have mirrors: its brokers are Apache Kafka",
    "Connect to the Sluice cluster that receives the records.",
  );
}

/** Like {@link queryMirrors} for one mirror, which must exist. */
export async function queryMirror(
  cluster: Cluster,
  name: string,
  query: Query = {},
): Promise<MirrorDescription> {
  const { mirrors: [mirror], isSupported } = await queryMirrors(cluster, { ...query, name });
  if (!isSupported) throw mirrorsUnsupported();
  if (mirror === undefined) throw new OperationError("missing", `there is no mirror "${name}"`);
  return mirror;
}

/** Returns the given topics, or all of the mirror if none are given. Throws if the mirror lacks one. */
export function chosenTopics({ name, topics }: MirrorDescription, given: readonly string[] = []) {
  const names = new Set(topics.map((one) => one.name));
  const unknown = given.find((topic) => !names.has(topic));
  if (unknown !== undefined) {
    throw new OperationError("missing", `mirror "${name}" has no topic "${unknown}"`);
  }
  const chosen = new Set(given);
  return topics.filter((topic) => chosen.size === 0 || chosen.has(topic.name));
}

export function noticeText({ kind, name, topic, reason, blocksPromotion }: MirrorNotice): string {
  if (name === "") {
    return `${blocksPromotion ? "cannot copy " : ""}${kind === "schemas" ? kind : `${kind}s`}: ${reason}`;
  }
  if (kind === "schemas") return `subject "${name}": ${reason}`;
  return `${kind} "${name}"${kind === "group" && topic !== null ? ` on topic "${topic}"` : ""}: ${reason}`;
}
