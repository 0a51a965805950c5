/** Reads the member and the producer that a request comes from. Each API has its own names for these fields. */

import type { MemberIdentity } from "../../../engine/coordinator/group/classic/validate.ts";
import type { Producer } from "../../../engine/coordinator/transaction/types.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import type { ProduceRequest } from "../../../common/protocol/messages/00_produce.ts";
import { BatchCursor } from "../../../common/records/batch.ts";

interface MemberFields {
  readonly memberId?: string | null;
  readonly groupInstanceId?: string | null;
  readonly instanceId?: string | null;
}

/** The fields that fault rules read. Each request has only some of them. */
export interface RequestFields extends MemberFields, Partial<Pick<ProduceRequest, "acks" | "topicData">> {
  readonly groupId?: string;
  readonly members?: readonly MemberFields[];
  readonly generationId?: number;
  readonly memberEpoch?: number;
  readonly subscribedTopicRegex?: string | null;
  readonly requireStable?: boolean;
  readonly keyType?: number;
  readonly sessionId?: number;
  readonly sessionEpoch?: number;
  readonly shareSessionEpoch?: number;
  readonly transactionalId?: string | null;
  readonly producerId?: Long;
  readonly producerEpoch?: number;
  readonly v3AndBelowProducerId?: Long;
  readonly v3AndBelowProducerEpoch?: number;
}

/** The members that a request names by their ids. */
export function membersOf(request: RequestFields): MemberIdentity[] {
  return [request, ...request.members ?? []].flatMap(({ memberId, groupInstanceId, instanceId }) =>
    memberId ? { memberId, groupInstanceId: groupInstanceId ?? instanceId ?? null } : []
  );
}

/** Returns null if the request has no producer id. */
export function producerOf(request: RequestFields): Producer | null {
  const records = request.topicData?.[0]?.partitionData[0]?.records;
  const batch = records && new BatchCursor(records);
  const {
    producerId = request.v3AndBelowProducerId ?? -1,
    producerEpoch = request.v3AndBelowProducerEpoch ?? -1,
  } = batch?.next() ? batch : request;
  return producerId < 0 ? null : { producerId: Number(producerId), producerEpoch };
}
