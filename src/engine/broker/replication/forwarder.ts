/**
 * The leader's side of forwarding, for one follower's connection: sends the batches of a partition as they are
 * appended, without waiting for a Fetch. The follower's Forward requests begin, acknowledge and end "flows", one per
 * partition and leader epoch.
 *
 * - A flow begins where a Fetch has just ended, so the follower's log is known to match up to there.
 * - The appends of one event-loop iteration leave in one write. They are read from the log only when the connection
 *   has written everything before, so a slow follower costs one response of memory and holds up no other.
 * - Anything unusual ends the flow, and the follower fetches again. Only Fetch catches up and finds where logs diverge.
 */

import { assert } from "../../../common/core/assert.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import { type NodeId, nodeId, type Uuid } from "../../../common/core/ids.ts";
import type { SoonTask } from "../../../common/core/work/later.ts";
import type { RecordsSource } from "../../log/read/log_read.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { forward } from "../../../common/protocol/own/forward.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import type { Pushes } from "../../server/handlers.ts";
import type { FetchWaiter } from "../fetch/waiting_fetches.ts";
import type { Partition } from "../replica/partition.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { FollowerFetch } from "./follower_progress.ts";
import { countSent } from "./replication_quota.ts";

type Request = Decoded<typeof forward.request>;

interface ForwarderParts {
  readonly replicas: Pick<ReplicaManager, "findById" | "onHeard" | "quotas" | "counters">;
  readonly pushes: Pushes;
  /** The version of the follower's requests, which the responses have too. */
  readonly apiVersion: number;
  /** Whether the follower serves consumers, and so needs each high watermark at once. */
  readonly isEager: boolean;
}

/** One partition on its way to the follower, in one leader epoch. */
class Flow implements FetchWaiter {
  readonly isWaiting = false;
  readonly id: number;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly replicaId: NodeId;
  readonly maxBytes: number;
  /** The end of the records that were sent. */
  sentOffset: number;
  /** Whether the flow is queued for the next response. */
  isDue = false;
  /** Whether it has a new high watermark, which can wait for records or a ping. */
  hasMoved = false;
  /** Whether it is in the forwarder's list for the next ping. */
  isListed = false;
  hasEnded = false;
  readonly #forwarder: Forwarder;

  constructor(
    forwarder: Forwarder,
    { id, leaderEpoch, offset, maxBytes }: Request["begun"][number],
    { partition, replicaId }: Pick<Flow, "partition" | "replicaId">,
  ) {
    this.id = id;
    this.partition = partition;
    this.leaderEpoch = leaderEpoch;
    this.replicaId = replicaId;
    this.maxBytes = maxBytes;
    this.sentOffset = offset;
    this.#forwarder = forwarder;
  }

  onReadable(): void {
    this.#forwarder.wake(this);
  }

  onMoved(): void {
    this.#forwarder.onMoved(this);
  }

  finish(): void {
    this.#forwarder.wake(this);
  }
}

interface FlowUpdate {
  readonly id: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly isUndelayed: boolean;
  readonly records: RecordsSource | null;
}

/** A response takes no further partition from this size on, so that its buffer can be reused. */
const RESPONSE_BYTES = 1024 * 1024;
const NO_FLOWS: readonly number[] = [];

export class Forwarder implements SoonTask {
  readonly #parts: ForwarderParts;
  readonly #flows = new Map<number, Flow>();
  /** The flows for the next response, and those to look at for the next ping. Both may include flows that have ended. */
  readonly #due = new Deque<Flow>();
  readonly #moved: Flow[] = [];
  readonly #ended: number[] = [];
  #isSendScheduled = false;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
  }

  onRequest({ replicaId, brokerEpoch, begun, progress, ended, isPing }: Request): void {
    this.#parts.replicas.onHeard(nodeId(replicaId));
    if (begun.length > 0) { for (const wanted of begun) this.#begin(wanted, nodeId(replicaId)); }
    for (let index = 0; index < progress.length; index++) {
      const { id, logEndOffset: fetchOffset, logStartOffset } = progress[index]!;
      const flow = this.#flows.get(id);
      if (flow !== undefined && !this.#acknowledge(flow, { brokerEpoch, fetchOffset, logStartOffset })) {
        this.#end(flow);
      }
    }
    if (ended.length > 0) { for (const id of ended) this.#remove(this.#flows.get(id)); }
    if (isPing) this.#onPing();
  }

  #onPing(): void {
    for (const flow of this.#moved.splice(0)) {
      flow.isListed = false;
      if (flow.hasMoved) this.wake(flow);
    }
    this.#sendSoon();
  }

  wake(flow: Flow): void {
    if (!flow.isDue) this.#due.pushLast(flow);
    flow.isDue = true;
    this.#sendSoon();
  }

  onMoved(flow: Flow): void {
    if (this.#parts.isEager) return this.wake(flow);
    if (!flow.isListed) this.#moved.push(flow);
    flow.hasMoved = flow.isListed = true;
  }

  close(): void {
    for (const flow of this.#flows.values()) this.#remove(flow);
  }

  #begin(wanted: Request["begun"][number], replicaId: NodeId): void {
    const partition = this.#parts.replicas.findById(wanted.topicId as Uuid, wanted.partition);
    if (partition === undefined || this.#flows.has(wanted.id)) return this.#end(wanted);
    const flow = new Flow(this, wanted, { partition, replicaId });
    this.#flows.set(flow.id, flow);
    this.#parts.replicas.counters.forwardedFlows++;
    partition.fetches.replicas.add(flow);
    this.wake(flow);
  }

  /** Whether this broker still leads in the flow's epoch, with the follower in sync and not ahead. */
  #isFlowValid({ partition, leaderEpoch, replicaId, sentOffset }: Flow): boolean {
    return partition.isLeader && partition.leaderEpoch === leaderEpoch &&
      sentOffset <= partition.log.logEndOffset &&
      partition.leading?.follower(replicaId)?.counts === true;
  }

  /** Passes the follower's progress to the partition. Returns false if the flow must end. */
  #acknowledge(flow: Flow, { brokerEpoch, fetchOffset, logStartOffset }: Progress): boolean {
    const { partition, replicaId } = flow;
    if (!this.#isFlowValid(flow) || fetchOffset > flow.sentOffset) return false;
    // The follower may have left the flow, and its Fetch on the other connection has been quicker.
    const known = partition.leading!.follower(replicaId)!;
    if (fetchOffset < known.endOffset || logStartOffset < known.logStartOffset) return false;
    return partition.onFollowerFetch({ replicaId, brokerEpoch, fetchOffset, logStartOffset }) ===
      ErrorCode.NONE;
  }

  #sendSoon(): void {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    this.#parts.pushes.whenWritten(this);
  }

  /** Sends the next response. */
  runSoon(): void {
    const flows: FlowUpdate[] = [];
    let bytes = 0;
    for (let left = this.#due.size; left > 0 && bytes < RESPONSE_BYTES; left--) {
      const flow = this.#due.takeFirst()!;
      flow.isDue = flow.hasMoved = false;
      if (flow.hasEnded) continue;
      const news = this.#isFlowValid(flow) ? this.#read(flow) : null;
      if (news === null) this.#end(flow);
      else {
        flows.push(news);
        bytes += news.records?.byteLength ?? 0;
        // A partition with more records comes last, so that it cannot starve the others.
        if (flow.sentOffset < flow.partition.log.logEndOffset) this.wake(flow);
      }
    }
    const ended = this.#ended.length === 0 ? NO_FLOWS : this.#ended.splice(0);
    this.#isSendScheduled = false;
    this.#parts.pushes.push(forward, this.#parts.apiVersion, { flows, ended });
    if (this.#due.size > 0) this.#sendSoon();
  }

  /** Reads the next records of a flow. Returns null if they are not at hand in memory. */
  #read(flow: Flow): FlowUpdate | null {
    const { id, partition, partition: { log }, sentOffset } = flow;
    const read = log.read(sentOffset, flow.maxBytes, {
      upTo: log.logEndOffset,
      minOneBatch: true,
      checkEpochs: true,
    });
    if (read.kind !== "records") return null;
    const records = read.records.byteLength === 0 ? null : read.records;
    if (records === null && sentOffset < log.logEndOffset) return null;
    if (records !== null) {
      flow.sentOffset = records.endOffset;
      assert(
        flow.sentOffset > sentOffset && flow.sentOffset <= log.logEndOffset,
        "a flow moves on within the log",
      );
      const delivery = {
        bytes: records.byteLength,
        records: flow.sentOffset - sentOffset,
        isFailure: false,
        isReplica: true,
      };
      const { replicas } = this.#parts;
      replicas.counters.onRead(partition.traffic, delivery);
      replicas.counters.forwardedBytes += records.byteLength;
      countSent(replicas.quotas, partition.settings.throttled, records.byteLength);
    }
    const isUndelayed = sentOffset >= log.undelayedFrom;
    return {
      id,
      highWatermark: partition.highWatermark,
      logStartOffset: log.logStartOffset,
      isUndelayed,
      records,
    };
  }

  /** Ends a flow, and tells the follower. */
  #end({ id }: Pick<Flow, "id">): void {
    this.#remove(this.#flows.get(id));
    this.#ended.push(id);
    this.#sendSoon();
  }

  #remove(flow: Flow | undefined): void {
    if (flow === undefined) return;
    flow.partition.fetches.replicas.delete(flow);
    this.#flows.delete(flow.id);
    this.#parts.replicas.counters.forwardedFlows--;
    this.#parts.replicas.counters.endedFlows++;
    flow.hasEnded = true;
  }
}

type Progress = Omit<FollowerFetch, "replicaId">;
