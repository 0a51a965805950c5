/**
 * Checks that a voter still knows after a power cut what it told others (Raft, figure 2: "updated on stable storage
 * before responding"): its vote, its candidacy, and the length of its log. Compares the disk with each message at the
 * moment it leaves the machine, and the votes of an epoch with each other.
 */

import type { FetchRequest } from "../../../../src/common/protocol/messages/01_fetch.ts";
import type { VoteRequest } from "../../../../src/common/protocol/messages/52_vote.ts";
import { METADATA_TOPIC_ID } from "../../../../src/common/core/bytes/uuid.ts";
import { METADATA_LOG } from "../../../../src/engine/quorum/files/metadata_log.ts";
import { BatchCursor } from "../../../../src/common/records/batch.ts";
import { Directory } from "../../disk/directory.ts";
import { FileContent } from "../../disk/file_content.ts";
import type { Findings } from "../../findings.ts";
import type { Machine } from "../../machine.ts";
import type { Eavesdropper } from "../../network/wiretap.ts";

const LOG_FILE = /^\d{20}\.log$/;
const SNAPSHOT = /^\d{20}-\d{10}\.checkpoint$/;

/** The part of `quorum-state` that must not get lost. */
interface SavedVote {
  readonly leaderEpoch: number;
  readonly votedId: number;
}

/** The fields of a candidate. */
type Candidacy = VoteRequest["topics"][number]["partitions"][number];
type FetchedUpTo = FetchRequest["topics"][number]["partitions"][number];

export class RaftPromises implements Eavesdropper {
  readonly #findings: Findings;
  readonly #machines: readonly Machine[];
  /** By voter and epoch. */
  readonly #votes = new Map<string, number>();

  constructor(findings: Findings, machines: readonly Machine[]) {
    this.#findings = findings;
    this.#machines = machines;
  }

  /** A candidate votes for itself. */
  onVoteRequest(host: string, request: VoteRequest): void {
    this.onVoteGranted(host, request);
  }

  onVoteGranted(host: string, { topics }: VoteRequest): void {
    for (const candidacy of topics.flatMap(({ partitions }) => partitions)) {
      if (candidacy.preVote) continue;
      this.#requireSaved(host, candidacy);
      this.#noteVote(host, candidacy);
    }
  }

  /** Requires that the disk holds the vote of this epoch, or a later epoch. */
  #requireSaved(host: string, { replicaId, replicaEpoch }: Candidacy): void {
    const saved = this.#savedVote(host);
    const isSaved = saved !== null &&
      (saved.leaderEpoch > replicaEpoch ||
        (saved.leaderEpoch === replicaEpoch && saved.votedId === replicaId));
    this.#findings.require(
      isSaved,
      "a vote is on the disk before it is told",
      () => `${host} votes for ${replicaId} in epoch ${replicaEpoch}; its disk has ${JSON.stringify(saved)}`,
    );
  }

  #noteVote(host: string, { replicaId, replicaEpoch }: Candidacy): void {
    // A node with a new disk is a different voter (KIP-853).
    const key = `${host}/${this.#identityOf(host)}@${replicaEpoch}`;
    const known = this.#votes.get(key);
    this.#votes.set(key, known ?? replicaId);
    this.#findings.require(
      known === undefined || known === replicaId,
      "a voter has one vote in an epoch",
      () => `${host} votes for ${replicaId} in epoch ${replicaEpoch}, and has voted for ${known}`,
    );
  }

  onFetch(host: string, { topics, replicaState }: FetchRequest): void {
    if (replicaState.replicaId < 0) return;
    for (const { topicId, partitions } of topics) {
      if (topicId !== METADATA_TOPIC_ID) continue;
      for (const partition of partitions) this.#requireFetched(host, partition);
    }
  }

  /**
   * A fetch tells the leader that all records before the fetch offset are durable, and the leader counts them as a
   * copy. The exception is a fetch whose last record is no longer in the log: the request was written before this log
   * was truncated to match a leader's, and then waited for its connection. Only a leader with that same record counts
   * the fetch (KIP-595: others respond with the point of divergence). No leader of this or a later epoch has the
   * record, or there would have been no truncation.
   */
  #requireFetched(host: string, { fetchOffset, lastFetchedEpoch }: FetchedUpTo): void {
    const directory = this.#quorumDirectory(host);
    if (directory === null) return;
    const logs = directory.entries().filter(([name]) => LOG_FILE.test(name));
    const isAllDurable = logs.every(([name, file]) =>
      file instanceof FileContent && file.isDurable && directory.durable(name) === file
    );
    if (isAllDurable) return;
    const end = durableEnd(directory);
    this.#findings.require(
      end >= fetchOffset || wasCut(directory, fetchOffset, lastFetchedEpoch),
      "what was fetched is on the disk before more is asked for",
      () => `${host} fetches from ${fetchOffset}; its disk has the log up to ${end}`,
    );
  }

  #root(host: string): Directory | null {
    const data = this.#machines.find((machine) => machine.host === host)?.medium.root.durable("data");
    return data instanceof Directory ? data : null;
  }

  #quorumDirectory(host: string): Directory | null {
    const directory = this.#root(host)?.durable(METADATA_LOG);
    return directory instanceof Directory ? directory : null;
  }

  #identityOf(host: string): string {
    return textOf(this.#root(host)?.durable("meta.properties")).match(/^directory\.id=(.*)$/m)?.[1] ?? "";
  }

  #savedVote(host: string): SavedVote | null {
    const text = textOf(this.#quorumDirectory(host)?.durable("quorum-state"));
    return text === "" ? null : JSON.parse(text);
  }
}

function textOf(file: unknown): string {
  return file instanceof FileContent ? new TextDecoder().decode(file.durable()) : "";
}

/** The offset up to which a log, or the snapshot that it begins with, would certainly survive a power cut. */
function durableEnd(directory: Directory): number {
  const entries = directory.durableEntries();
  const snapshot = entries.findLast(([each, file]) =>
    SNAPSHOT.test(each) && file instanceof FileContent && file.isDurable
  );
  const snapshotEnd = Number(snapshot?.[0].slice(0, 20) ?? 0);
  const [name, file] = entries.findLast(([each]) => LOG_FILE.test(each)) ?? [];
  if (name === undefined || !(file instanceof FileContent)) return snapshotEnd;
  let end = Number(name.slice(0, 20));
  const cursor = new BatchCursor(file.durable());
  while (cursor.next()) end = cursor.nextOffset;
  return Math.max(end, snapshotEnd);
}

/** Whether the current log, durable or not, lacks the record of the given epoch that came before `offset`. */
function wasCut(directory: Directory, offset: number, epoch: number): boolean {
  let isBehindSnapshot = true;
  for (const [name, file] of directory.entries()) {
    if (!LOG_FILE.test(name) || !(file instanceof FileContent)) continue;
    if (Number(name.slice(0, 20)) < offset) isBehindSnapshot = false;
    const cursor = new BatchCursor(file.view());
    while (cursor.next()) {
      if (cursor.baseOffset < offset && offset <= cursor.nextOffset) {
        return cursor.partitionLeaderEpoch !== epoch;
      }
    }
  }
  return !isBehindSnapshot;
}
