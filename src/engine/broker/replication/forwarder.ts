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
import { type NodeId, nodeId, type Uuid } from "../../../common/core/ids.ts";
import type { RecordsSource } from "../../log/read/log_read.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { forward } from "../../../common/protocol/own/forward.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import type { Handler, Pushes } from "../../server/handlers.ts";
import type { FetchWaiter } from "../fetch/watch.ts";
import type { Partition } from "../replica/partition.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { FollowerFetch } from "./follower_progress.ts";
import { countSent } from "./replication_quota.ts";

type Request = Decoded<typeof forward.request>;

interface ForwarderParts {
  readonly replicas: Pick<ReplicaManager, "findById" | "onHeard" | "quotas" | "counters">;
  readonly pushes: Pushes;
  /** The handler whose responses are pushed. */
  readonly handler: Handler;
  /** Whether the follower serves consumers, and so needs each high watermark at once. */
  readonly isEager: boolean;
}

/** One partition on its way to the follower, in one leader epoch. */
interface Flow extends FetchWaiter {
  readonly id: number;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly replicaId: NodeId;
  readonly maxBytes: number;
  /** The end of the records that were sent. */
  sentOffset: number;
}

interface FlowUpdate {
  readonly id: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly records: RecordsSource | null;
}

/** A response takes no further partition from this size on, so that its buffer can be reused. */
const RESPONSE_BYTES = 1024 * 1024;

export class Forwarder {
  readonly #parts: ForwarderParts;
  readonly #flows = new Map<number, Flow>();
  /** The flows for the next response, and those whose new high watermark can wait for records or a ping. */
  readonly #due = new Set<Flow>();
  readonly #moved = new Set<Flow>();
  #ended: number[] = [];
  #isSendScheduled = false;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
  }

  onRequest({ replicaId, brokerEpoch, begun, progress, ended, isPing }: Request): void {
    this.#parts.replicas.onHeard(nodeId(replicaId));
    for (const wanted of begun) this.#begin(wanted, nodeId(replicaId));
    for (const { id, logEndOffset, logStartOffset } of progress) {
      const flow = this.#flows.get(id);
      if (flow === undefined) continue;
      if (!this.#acknowledge(flow, { brokerEpoch, fetchOffset: logEndOffset, logStartOffset })) {
        this.#end(flow);
      }
    }
    for (const id of ended) this.#remove(this.#flows.get(id));
    if (!isPing) return;
    for (const flow of this.#moved) this.#due.add(flow);
    this.#sendSoon();
  }

  close(): void {
    for (const flow of this.#flows.values()) this.#remove(flow);
  }

  #begin(
    { id, topicId, partition: index, leaderEpoch, offset, maxBytes }: Request["begun"][number],
    replicaId: NodeId,
  ): void {
    const partition = this.#parts.replicas.findById(topicId as Uuid, index);
    if (partition === undefined || this.#flows.has(id)) return this.#end({ id });
    const wake = () => {
      this.#due.add(flow);
      this.#sendSoon();
    };
    const flow: Flow = {
      id,
      partition,
      leaderEpoch,
      replicaId,
      maxBytes,
      sentOffset: offset,
      isWaiting: false,
      onReadable: wake,
      onMoved: this.#parts.isEager ? wake : () => void this.#moved.add(flow),
      finish: wake,
    };
    this.#flows.set(id, flow);
    this.#parts.replicas.counters.forwardedFlows++;
    partition.fetches.replicas.add(flow);
    wake();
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
    this.#parts.pushes.whenWritten(this.#send);
  }

  readonly #send = (): void => {
    const flows: FlowUpdate[] = [];
    let bytes = 0;
    const behind: Flow[] = [];
    for (const flow of this.#due) {
      if (bytes >= RESPONSE_BYTES) break;
      this.#due.delete(flow);
      this.#moved.delete(flow);
      const news = this.#isFlowValid(flow) ? this.#read(flow) : null;
      if (news === null) this.#end(flow);
      else {
        flows.push(news);
        bytes += news.records?.byteLength ?? 0;
        if (flow.sentOffset < flow.partition.log.logEndOffset) behind.push(flow);
      }
    }
    // A partition with more records comes last, so that it cannot starve the others.
    for (const flow of behind) this.#due.add(flow);
    const ended = this.#ended;
    this.#ended = [];
    this.#isSendScheduled = false;
    this.#parts.pushes.push(this.#parts.handler, { flows, ended });
    if (this.#due.size > 0) this.#sendSoon();
  };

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
    return { id, highWatermark: partition.highWatermark, logStartOffset: log.logStartOffset, records };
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
    this.#due.delete(flow);
    this.#moved.delete(flow);
  }
}

type Progress = Omit<FollowerFetch, "replicaId">;
