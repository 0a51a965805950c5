/**
 * The checks and transformations that are applied to a producer's batch before it is appended. Each topic has its own
 * list of steps, which covers only the features that the topic uses. The list is rebuilt when the topic's configs
 * change.
 */

import type { TopicConfig } from "../../../common/config/table.ts";
import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { TopicPermission, TransactionPermission } from "../../../common/security/acl/permissions.ts";
import type { AppendRefused, SoundRecords } from "../../log/append/append_result.ts";
import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ProduceRequest } from "../../../common/protocol/messages/00_produce.ts";
import { BatchCursor, verifyBatch } from "../../../common/records/batch.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Access } from "../../server/access/access.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { DiskGuard } from "../disks/disk_guard.ts";
import { FOR_PRODUCERS, type WriteMode } from "../replica/write_mode.ts";
import type { SchemaChecks } from "./schema_checks.ts";
import type { Partition } from "../replica/partition.ts";
import type { LongBatches } from "./long_batches.ts";
import { inTopicCodec, type ReadyBatch } from "./recompression.ts";
import { type SchemaRules, schemaRulesOf } from "./schema_rules.ts";
import { admissionRefusal } from "../transactions/errors.ts";

export interface AdmissionParts {
  readonly config: BrokerConfig;
  readonly access: Access;
  readonly replicas: ReplicaManager;
  readonly diskGuard: DiskGuard;
  readonly schemaChecks: SchemaChecks;
  readonly hasLease: () => boolean;
}

/** What a producer needs. The transactional id counts only for transactional records. */
export const PRODUCE_PERMISSIONS = {
  transactionalId: TransactionPermission.WRITE,
  topic: TopicPermission.WRITE,
};

export const ACKS_ALL = -1;
export const NO_RECORDS: Uint8Array = new Uint8Array(0);
/** The first version in which zstd may be used (KIP-110). */
const FIRST_ZSTD_VERSION = 7;
const ZSTD = 4;
const FROM_PRODUCER = { fromProducer: true };

export type PartitionData = ProduceRequest["topicData"][number]["partitionData"][number];

/** For each partition of a Produce request: the verification guard for its append, or an error code. */
export type Admissions = ReadonlyMap<PartitionData, VerificationGuard | number>;

/** The request that a batch belongs to. */
export interface AdmittedRequest {
  readonly request: ProduceRequest;
  readonly context: RequestContext;
  /** The transaction coordinator's verification result for each partition of a transactional request. */
  readonly admissions: Admissions | undefined;
  readonly longBatches: LongBatches;
}

/** A batch that is about to be appended to a partition that this broker leads. */
export interface Offer {
  readonly broker: AdmissionParts;
  readonly attempt: AdmittedRequest;
  readonly partition: Partition;
  /** The partition's entry in the Produce request, which contains the batch. */
  readonly data: PartitionData;
  /** The bytes to append. A step may replace them. */
  records: Uint8Array;
  /** The result of validating the batch's records, if they were already validated. */
  checked: SoundRecords | undefined;
  /** Proof that the transaction coordinator has verified this write; null if the log needs no verification. */
  guard: VerificationGuard | null;
}

/** The result of preparing a batch asynchronously: the batch ready to append, or the reason for rejecting it. */
export type Prepared = ReadyBatch | AppendRefused;

/** The broker's rejection of a batch, with the error code and message for the producer. */
export interface Refusal {
  readonly errorCode: number;
  readonly message: string | null;
}

/**
 * The result of one admission step. Null passes the batch to the next step, and an error rejects it. A promise means
 * that the batch is being prepared asynchronously, while other requests are served. The remaining steps are then
 * skipped, and only `rechecks` run: the preparation includes recompression.
 */
export type Verdict = Refusal | AppendRefused | Promise<Prepared> | null;
type Step = (offer: Offer) => Verdict;

/** The admission steps that each batch of one topic must pass, in order. */
export interface Admission {
  readonly steps: readonly Step[];
  /**
   * The steps that are repeated after a batch was prepared asynchronously, because the partition may have changed in
   * the meantime.
   */
  readonly rechecks: readonly Step[];
  /** Called when an admitted batch has been written. */
  readonly onWritten?: ((offer: Offer) => void) | undefined;
}

/** A step that a plugin puts before all others. */
export interface PluginAdmission extends Pick<Admission, "onWritten"> {
  readonly step: Step;
}

export function admissionOf(
  topic: string,
  config: TopicConfig,
  { writeMode = FOR_PRODUCERS, plugin }: {
    readonly writeMode?: WriteMode;
    readonly plugin?: PluginAdmission | undefined;
  } = {},
): Admission {
  if (writeMode.kind !== "producers") {
    // Clients know this error code, and do not retry it.
    const steps = [() => refuse(ErrorCode.POLICY_VIOLATION, writeMode.refusal)];
    return { steps, rechecks: steps };
  }
  const rules = schemaRulesOf(config);
  const rechecks = [
    checkTransaction,
    ...config["remote.storage.enable"] ? [checkTieredStorage] : [],
    checkInSync,
    checkDiskSpace,
  ];
  const steps = [
    ...plugin === undefined ? [] : [plugin.step],
    ...isInternalTopic(topic) ? [refuseInternal] : [],
    checkForm,
    ...rechecks,
    ...rules === null ? [] : [(offer: Offer) => checkSchemas(offer, rules)],
    ...config["compression.type"] === "producer" ? [] : [(offer: Offer) => recompress(offer, config)],
  ];
  return { steps, rechecks, onWritten: plugin?.onWritten };
}

/** Decompresses and validates a batch in small time slices, so that other requests are served in between. */
export function prepare({ broker, attempt, partition, records }: Offer): Promise<Prepared> {
  const topic = broker.replicas.configOf(partition.topic);
  return attempt.longBatches.prepare(records, { topic, log: partition.log.config });
}

export function refuse(errorCode: number, message: string | null = null): Refusal {
  return { errorCode, message: message && `produce: ${message}` };
}

function refuseInternal({ partition: { topic } }: Offer): Verdict {
  return refuse(
    ErrorCode.INVALID_TOPIC_EXCEPTION,
    `"${topic}" is an internal topic that only the broker can write`,
  );
}

/**
 * Checks the protocol rules for a partition's data in a Produce request, such as exactly one batch. The log validates
 * the contents of the batch.
 */
function checkForm({ records, attempt: { request, context } }: Offer): Verdict {
  if (records.length === 0) return refuse(ErrorCode.INVALID_RECORD, "missing record batch");
  const batch = new BatchCursor(records);
  if (!batch.next()) {
    // A truncated batch is rejected here; all other faults are left to the log. The error is INVALID_RECORD, because a
    // retry could not fix this batch.
    return batch.fault === "truncated" ? refuse(ErrorCode.INVALID_RECORD, "incomplete record batch") : null;
  }
  if (batch.nextAt < records.length) {
    return refuse(ErrorCode.INVALID_RECORD, "expected one record batch per partition, got more");
  }
  if (batch.isTransactional && request.transactionalId === null) {
    const message = "missing transactional id for transactional records";
    return refuse(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, message);
  }
  if (context.apiVersion < FIRST_ZSTD_VERSION && batch.compressionId === ZSTD) {
    return refuse(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, "zstd requires Produce version 7 or later");
  }
  return null;
}

function checkTransaction(offer: Offer): Verdict {
  const guard = offer.attempt.admissions?.get(offer.data) ?? null;
  if (typeof guard === "number") return { errorCode: guard, message: admissionRefusal(guard) };
  offer.guard = guard;
  return null;
}

function checkTieredStorage({ broker, partition: { tier, topic } }: Offer): Verdict {
  if (tier === null) return null;
  if (broker.config.get("remote.storage.read.only")) {
    const message = `"${topic}" is read-only: this node serves it from the remote storage of another cluster`;
    return refuse(ErrorCode.POLICY_VIOLATION, message);
  }
  if (!tier.isEndUnknown) return null;
  const message = "the log is empty, and its end offset is not yet loaded from remote storage";
  return refuse(ErrorCode.LEADER_NOT_AVAILABLE, message);
}

function checkInSync({ attempt, partition }: Offer): Verdict {
  const isRefused = attempt.request.acks === ACKS_ALL && !partition.hasEnoughInSync;
  return isRefused ? refuse(ErrorCode.NOT_ENOUGH_REPLICAS) : null;
}

function checkDiskSpace({ broker: { diskGuard, replicas }, partition, records }: Offer): Verdict {
  if (diskGuard.admits(replicas.directoryOf(partition), records.length)) return null;
  return refuse(ErrorCode.KAFKA_STORAGE_ERROR, "the disk is nearly full");
}

function checkSchemas(offer: Offer, rules: SchemaRules): Verdict {
  // A corrupt batch skips the schema check and is not decompressed. The log will reject it.
  if (verifyBatch(offer.records, 0, FROM_PRODUCER) !== null) return null;
  const place = { topic: offer.partition.topic, rules };
  return prepare(offer).then(async (ready) => {
    if ("error" in ready) return ready;
    return await offer.broker.schemaChecks.check(ready.checked?.rewritten ?? ready.records, place) ?? ready;
  });
}

function recompress(offer: Offer, config: TopicConfig): Verdict {
  const ready = inTopicCodec(offer.records, config);
  if ("error" in ready) return ready;
  offer.records = ready.records;
  return null;
}
