/** One fetch from several partitions of a topic, as consumers send it: one request for each node involved. */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import type { ReadRecord } from "../model/partition_history.ts";
import type { Asked, FetchPlace, PartitionReader } from "./partition_reader.ts";
import { IncrementalFetch } from "./incremental_fetch.ts";
import type { Session } from "./session.ts";

export interface FetchLimits {
  readonly maxWaitMs: number;
  /** Of each partition. */
  readonly maxBytes: number;
  /** The limit for all partitions together; no limit unless set. */
  readonly maxTotalBytes?: number;
  /** The rack of the consumer: it reads from a replica there if there is one (KIP-392). */
  readonly rackId?: string;
  /** The fetch sessions by node id (KIP-227); unless set, each fetch is a full fetch. */
  readonly sessions?: Map<number, IncrementalFetch> | undefined;
}

interface Question {
  readonly reader: PartitionReader;
  readonly place: FetchPlace;
}

/** Fetches once for all `readers` of one topic; returns the records that are new. */
export async function fetchOnce(
  session: Session,
  readers: readonly PartitionReader[],
  limits: FetchLimits,
): Promise<ReadRecord[]> {
  const byNode = new Map<number, Question[]>();
  for (const reader of readers) {
    const place = await reader.place();
    if (place === null) continue;
    const others = byNode.get(place.nodeId);
    if (others === undefined) byNode.set(place.nodeId, [{ reader, place }]);
    else others.push({ reader, place });
  }
  const found: ReadRecord[] = [];
  for (const questions of byNode.values()) found.push(...await fetchFrom(session, questions, limits));
  return found;
}

async function fetchFrom(
  session: Session,
  questions: readonly Question[],
  limits: FetchLimits,
): Promise<ReadRecord[]> {
  const { maxWaitMs, maxBytes, maxTotalBytes = 0x7fffffff, rackId = "", sessions } = limits;
  const [{ reader: { topic }, place: { connection, nodeId } }] = questions as [Question];
  const asked = new Map<PartitionReader, Asked>();
  for (const { reader, place } of questions) asked.set(reader, reader.ask(place));
  const wanted = [...asked].map(([{ partition }, { leaderEpoch, position }]) => ({
    partition,
    currentLeaderEpoch: leaderEpoch,
    fetchOffset: position,
    partitionMaxBytes: maxBytes,
  }));
  const incremental = sessions?.get(nodeId) ?? new IncrementalFetch();
  sessions?.set(nodeId, incremental);
  const response = await session.sendOn(
    connection,
    fetch,
    {
      maxWaitMs,
      minBytes: 1,
      maxBytes: maxTotalBytes,
      rackId,
      ...incremental.next(topic, wanted),
      ...(sessions === undefined ? { sessionEpoch: -1 } : {}),
    },
    { timeoutMs: maxWaitMs + 3000 },
  );
  incremental.onResponse(response);
  const answers = response?.responses[0]?.partitions ?? [];
  const withRecords = answers.filter(({ records }) => (records?.length ?? 0) > 0);
  const answered = [...asked].map(([reader, what]) => {
    const answer = answers.find(({ partitionIndex }) => partitionIndex === reader.partition);
    return { reader, what, answer };
  });
  // A reader pauses after an error, so the results of the other readers are processed first.
  const hasError = ({ answer }: (typeof answered)[number]) => answer?.errorCode === ErrorCode.NONE ? 0 : 1;
  const inOrder = answered.toSorted((a, b) => hasError(a) - hasError(b));
  const found: ReadRecord[] = [];
  for (const { reader, what, answer } of inOrder) {
    if (answer === undefined && sessions !== undefined && response?.errorCode === ErrorCode.NONE) {
      reader.onNoNews();
      continue;
    }
    const othersHad = withRecords.some((other) => other !== answer);
    found.push(...await reader.onAnswer(answer, what, othersHad));
  }
  return found;
}
