/**
 * Finds the parts of a request that the broker would refuse without any fault rule. They get their real error, because
 * an injected one would hide a mistake of the application from its test.
 */

import type { Commit } from "../../../engine/coordinator/group/group.ts";
import { checkProducer } from "../../../engine/coordinator/transaction/transaction_shard.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { MessageEntry, Subject } from "../../../common/protocol/message_subjects.ts";
import {
  produce,
  type ProduceRequest,
  type ProduceResponse,
} from "../../../common/protocol/messages/00_produce.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../common/protocol/messages/08_offset_commit.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import { endTxn } from "../../../common/protocol/messages/26_end_txn.ts";
import { txnOffsetCommit } from "../../../common/protocol/messages/28_txn_offset_commit.ts";
import type { FaultRule } from "../../../common/protocol/own/test_controls.ts";
import { type Handler, NO_RESPONSE } from "../../../engine/server/handlers.ts";
import { groupRequestContext } from "../../../engine/broker/groups/member_request.ts";
import type { ReplicaManager } from "../../../engine/broker/replica/replica_manager.ts";
import { type FaultedRequest, topicNameOf } from "./matching.ts";
import { membersOf, producerOf, type RequestFields } from "./request_fields.ts";
import type { ResponsibilityParts } from "./responsibility.ts";

export interface RefusalParts extends ResponsibilityParts {
  readonly replicas: ReplicaManager;
}

export type IsRefused = (subject: Subject, rule: FaultRule) => boolean;

/** `dryRun` is a Produce handler that counts towards no quota. */
export function* realRefusalsOf(
  broker: RefusalParts,
  call: FaultedRequest,
  dryRun: Handler,
): Steps<IsRefused> {
  if (call.api === produce) return yield* refusedBatches(broker, call, dryRun);
  const isStale = isStaleMember(broker, call);
  return (subject) =>
    isStale || isFencedProducer(broker, call, subject) || isMissing(broker, call, subject) ||
    isOutOfRange(broker, call, subject);
}

function* refusedBatches(broker: RefusalParts, call: FaultedRequest, { handle }: Handler): Steps<IsRefused> {
  const request = call.request as ProduceRequest;
  const response: ProduceResponse | typeof NO_RESPONSE = yield* outcomeOf(
    handle({ ...request, acks: request.acks || 1 }, { ...call.context, validateOnly: true }),
  );
  if (response === NO_RESPONSE) return () => true;
  const errors = new Map(
    response.responses.flatMap((topic) =>
      topic.partitionResponses.map((
        { index, errorCode },
      ) => [`${topicNameOf(broker, topic)} ${index}`, errorCode])
    ),
  );
  return ({ topic, partition }, { hits }) => {
    const errorCode = errors.get(`${topic} ${partition}`) ?? ErrorCode.NONE;
    // The batches in flight behind one that the rule has refused are out of order only because of that rule.
    return errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER ? hits === 0 : errorCode !== ErrorCode.NONE;
  };
}

/** A Metadata request may create its topic. */
function isMissing(
  broker: RefusalParts,
  { api }: FaultedRequest,
  { topic, partition = 0 }: Subject,
): boolean {
  return api !== metadata && topic !== undefined &&
    broker.metadata.topic(topic)?.partitions[partition] === undefined;
}

function isOutOfRange(
  { replicas }: RefusalParts,
  { api }: FaultedRequest,
  subject: Partial<MessageEntry>,
): boolean {
  const requested = subject.values?.["fetchOffset"];
  const replica = api === fetch ? replicas.find(subject.topic ?? "", subject.partition ?? -1) : undefined;
  if (replica === undefined || typeof requested !== "number") return false;
  const offset = replica.offsetAfterGap(requested);
  return offset < replica.reportedStartOffset || offset > replica.log.logEndOffset;
}

function isStaleMember({ groups }: RefusalParts, { api, request, context }: FaultedRequest): boolean {
  const fields = request as RequestFields;
  const { groupId, generationId, memberEpoch, shareSessionEpoch } = fields;
  // The leader of a share partition does not know the members of the group.
  const runner = groupId && shareSessionEpoch === undefined ? groups.shards.shardOf(groupId) : undefined;
  if (runner?.isLoaded !== true) return false;
  if (api === offsetCommit || api === txnOffsetCommit) {
    const type = api === offsetCommit ? "offsetCommit" : "txnOffsetCommit";
    return !runner.shard.acceptsCommit({ type, request, context: groupRequestContext(context) } as Commit);
  }
  // A member joins with epoch 0, and leaves with a negative one.
  if (memberEpoch !== undefined && memberEpoch <= 0) return false;
  const epoch = generationId ?? memberEpoch;
  return membersOf(fields).some((member) =>
    !runner.shard.isCurrentMember({ ...member, groupId: groupId!, epoch })
  );
}

function isFencedProducer(
  { transactions }: RefusalParts,
  { api, request }: FaultedRequest,
  { transactionalId }: Subject,
): boolean {
  const producer = producerOf(request as RequestFields);
  if (transactionalId === undefined || producer === null) return false;
  const runner = transactions.shards.shardOf(transactionalId);
  if (runner?.isLoaded !== true) return false;
  const state = runner.shard.find(transactionalId)?.state;
  if (state === undefined) return api !== initProducerId;
  // These requests bump the epoch, and a retry still has the previous one.
  const isRetry = (api === initProducerId || api === endTxn) &&
    producer.producerEpoch === state.lastProducerEpoch;
  return checkProducer(state, isRetry ? { ...producer, producerEpoch: state.producerEpoch } : producer) !==
    ErrorCode.NONE;
}
