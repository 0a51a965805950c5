/**
 * Authorizes, checks and appends one partition's batch for the Produce handler. A successful result is provisional: the
 * batch may only be staged for a combined write, and `AcceptedBatch` overwrites the result if the write or replication
 * fails.
 */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ProduceRequest } from "../../../common/protocol/messages/00_produce.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { LongBatches } from "./long_batches.ts";
import { type RefusedBatches, type SentBatch, sentBatchOf } from "./refused_batches.ts";
import {
  type AdmissionParts,
  NO_RECORDS,
  type Offer,
  prepare,
  type Prepared,
  type Verdict,
} from "./admission.ts";
import { AcceptedBatch } from "./accepted_batch.ts";
import { type PartitionResult, refusalOfLog, refuse } from "./partition_result.ts";
import type { PendingAcks } from "./pending_acks.ts";
import type { WriteGroup } from "./write_group.ts";

/** For each partition of a Produce request: the verification guard for its append, or an error code. */
export type Admissions = ReadonlyMap<PartitionData, VerificationGuard | number>;

export type PartitionData = ProduceRequest["topicData"][number]["partitionData"][number];

/** A produce request in progress. */
export interface Attempt {
  readonly request: ProduceRequest;
  readonly context: RequestContext;
  /** The batches that wait for replication or for a flush; null until there is one. */
  pendingAcks: PendingAcks | null;
  /** The transaction coordinator's verification result for each partition of a transactional request. */
  readonly admissions: Admissions | undefined;
  readonly longBatches: LongBatches;
  readonly refusedBatches: RefusedBatches;
  readonly writeGroup: WriteGroup;
}

/** A topic of a Produce request. */
export interface ProducedTopic {
  /** Undefined when the request has an unknown topic id. */
  readonly name: string | undefined;
  /** The name or the id, whichever the request has. */
  readonly asked: string;
}

/** One partition's batch on its way to the log. */
interface Append {
  readonly name: string | undefined;
  readonly data: PartitionData;
  readonly attempt: Attempt;
  /** Read at once, because the request's buffer is released before a wait for replicas ends. */
  readonly sent: SentBatch | null;
}

/**
 * Appends a batch and returns the result. A batch that takes long to decompress is prepared first, in steps, while
 * other requests are served.
 */
export function appendBatch(
  broker: AdmissionParts,
  { name, asked }: ProducedTopic,
  data: PartitionData,
  attempt: Attempt,
): PartitionResult | Steps<PartitionResult> {
  const append = { name, data, attempt, sent: sentBatchOf(asked, data.index, data.records ?? NO_RECORDS) };
  const result = tryAppend(broker, append);
  if (result instanceof Promise) return appendPrepared(broker, append, result);
  if (result.errorCode !== ErrorCode.NONE) onRefused(broker, append, result);
  return result;
}

function* appendPrepared(
  broker: AdmissionParts,
  append: Append,
  preparing: Promise<Prepared>,
): Steps<PartitionResult> {
  let result: PartitionResult | Promise<Prepared> = preparing;
  while (result instanceof Promise) result = tryAppend(broker, append, yield* waitFor(result));
  if (result.errorCode !== ErrorCode.NONE) onRefused(broker, append, result);
  return result;
}

function onRefused({ replicas }: AdmissionParts, append: Append, { errorCode }: PartitionResult): void {
  const { name, data, attempt, sent } = append;
  if (attempt.context.isDryRun) return;
  const partition = name === undefined ? undefined : replicas.find(name, data.index);
  replicas.counters.onRefusedAppend(partition?.traffic);
  attempt.refusedBatches.onRefused(attempt.context.connection, sent, errorCode);
}

/**
 * Tries to append a batch and returns the partition's result. Returns a promise instead if the batch must first be
 * prepared asynchronously.
 */
function tryAppend(
  broker: AdmissionParts,
  append: Append,
  prepared?: Prepared,
): PartitionResult | Promise<Prepared> {
  const { name, data, attempt, sent } = append;
  if (name === undefined) return refuse(data.index, ErrorCode.UNKNOWN_TOPIC_ID);
  const { acks } = attempt.request;
  if (!broker.access.allows(attempt.context, TopicPermission.WRITE, name)) {
    return refuse(data.index, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  const injected = attempt.context.injectedError?.(name, data.index);
  if (injected) return refuse(data.index, injected);
  if (acks < -1 || acks > 1) return refuse(data.index, ErrorCode.INVALID_REQUIRED_ACKS);
  const partition = broker.replicas.leaderOf(name, data.index);
  if (typeof partition === "number") return refuse(data.index, partition);
  const { isDryRun } = attempt.context;
  const ahead = isDryRun
    ? ErrorCode.NONE
    : attempt.refusedBatches.errorAhead(attempt.context.connection, sent, partition);
  if (ahead !== ErrorCode.NONE) {
    return refuse(data.index, ahead, "an earlier batch of this producer was refused, and must be sent first");
  }
  const records = data.records ?? NO_RECORDS;
  const offer: Offer = { broker, attempt, partition, data, records, checked: undefined, guard: null };
  const verdict = admit(offer, prepared);
  if (verdict instanceof Promise) return verdict;
  if (verdict !== null && "errorCode" in verdict) {
    return refuse(data.index, verdict.errorCode, verdict.message);
  }
  if (verdict !== null) {
    return verdict.error === "needs-slices" ? prepare(offer) : refusalOfLog(offer, verdict);
  }
  if (isDryRun) return checkOnly(offer);
  const { writeGroup, context: { connection } } = attempt;
  if (connection.activity) connection.activity.writesCompacted = partition.log.config.cleanupCompact;
  const staged = connection.deferToLastPipelined?.(writeGroup.write) === true
    ? writeGroup.stage(offer)
    : null;
  if (staged === null && !writeGroup.isEmpty) {
    // The checks are repeated, because their results can depend on the outcome of the earlier batches.
    writeGroup.write();
    return tryAppend(broker, append, prepared);
  }
  const result = staged ?? partition.append(offer.records, { guard: offer.guard, checked: offer.checked });
  if (result.error === "needs-slices") return prepare(offer);
  if (result.error !== null) return refusalOfLog(offer, result);
  const batch = new AcceptedBatch(offer, result, sent);
  if (staged === null) batch.onWritten();
  else writeGroup.add(batch);
  return batch.result;
}

function checkOnly(offer: Offer): PartitionResult | Promise<Prepared> {
  const { partition: { log, leaderEpoch }, records, guard, checked, data } = offer;
  const refusal = log.refusalOf(records, { leaderEpoch, guard, checked });
  if (refusal === null) return refuse(data.index, ErrorCode.NONE);
  return refusal.error === "needs-slices" ? prepare(offer) : refusalOfLog(offer, refusal);
}

/** Runs the topic's checks on a produced batch. Returns null if the batch may be appended. */
function admit(offer: Offer, prepared: Prepared | undefined): Verdict {
  const { steps, rechecks } = offer.partition.settings.admission;
  if (prepared !== undefined) {
    if ("error" in prepared) return prepared;
    // Uses the copy that was made during preparation. The original bytes are freed if the connection has closed.
    offer.records = prepared.records;
    offer.checked = prepared.checked;
  }
  for (const step of prepared === undefined ? steps : rechecks) {
    const verdict = step(offer);
    if (verdict !== null) return verdict;
  }
  return null;
}
