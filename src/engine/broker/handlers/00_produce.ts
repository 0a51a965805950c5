/**
 * Produce (0): appends one record batch to each of the named partitions.
 *
 * Versions:
 * - v0 to v2 are advertised but not served. Old librdkafka would otherwise assume that the broker does not support
 *   compression (KAFKA-18659).
 * - From v10, the response names the current leader (KIP-951).
 * - From v13, topics are identified by id (KIP-516).
 *
 * Acknowledgements:
 * - acks=0 gets no response. An error closes the connection.
 * - acks=1 waits for the append on this broker.
 * - acks=all (-1) waits for every in-sync replica, and for the disk if they are all on one machine (durability.ts).
 * - With `flush.messages=1`, acks=1 and acks=all always wait for the disk.
 *
 * Transactional records are first verified with the transaction coordinator (KIP-890).
 *
 * Pipelined requests that arrive together share one write for each partition; see write_group.ts.
 *
 * A long request lets other connections run between its partitions. The next request on the same connection waits until
 * everything is appended.
 */

import { Deadline } from "../../../common/core/collections/deadlines.ts";
import { Later } from "../../../common/core/work/later.ts";
import { isSteps, type Steps } from "../../../common/core/work/steps.ts";
import type { Waiting } from "../../../common/core/work/timeouts.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import {
  produce,
  type ProduceRequest,
  type ProduceResponse,
} from "../../../common/protocol/messages/00_produce.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { NO_RESPONSE, type RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { CurrentLeaders } from "../current_leaders.ts";
import { ACKS_ALL, type Admissions, PRODUCE_PERMISSIONS } from "../produce/admission.ts";
import { LongBatches } from "../produce/long_batches.ts";
import { type Attempt, type PartitionResult, ProducedBatch } from "../produce/produced_batch.ts";
import { RefusedBatches } from "../produce/refused_batches.ts";
import { WriteGroup } from "../produce/write_group.ts";
import { admitTransaction, topicNameIn } from "../transactions/produce_gate.ts";
import { brokerApi } from "./declaration.ts";

type ProduceResult = ProduceResponse | Later<ProduceResponse> | typeof NO_RESPONSE;
type TopicData = ProduceRequest["topicData"][number];

/** A topic of a response under construction. Its results may still change while the request waits. */
interface TopicResults {
  readonly name: string;
  readonly topicId: string;
  readonly partitionResponses: PartitionResult[];
}

/** What all Produce requests of a broker share. */
type Shared = Pick<Attempt, "longBatches" | "refusedBatches" | "writeGroup"> & {
  readonly broker: BrokerContext;
};

/** The first Produce version whose response can name the current leader of a partition (KIP-951). */
const FIRST_LEADER_VERSION = 10;

export const produceApi = brokerApi(produce, {
  advertisedMin: 0,
  overlap: "same",
  refusal,
  permissions: PRODUCE_PERMISSIONS,
  serve(broker) {
    const shared = {
      broker,
      longBatches: new LongBatches(broker.platform, produce.name),
      refusedBatches: new RefusedBatches(),
      writeGroup: new WriteGroup(),
    };
    return (request, context) => {
      if (broker.access.isRestricted && !mayTransact(broker, request, context)) {
        return refuseAll(request, context);
      }
      return new ProduceAttempt(shared, request, context).run();
    };
  },
});

/** One request: it appends the batches, and then waits until they are replicated or flushed, or its time is up. */
class ProduceAttempt extends Later<ProduceResponse> implements Attempt, Waiting {
  readonly broker: BrokerContext;
  readonly longBatches: LongBatches;
  readonly refusedBatches: RefusedBatches;
  readonly writeGroup: WriteGroup;
  readonly request: ProduceRequest;
  readonly context: RequestContext;
  admissions: Admissions | undefined = undefined;
  readonly #deadline = new Deadline<Waiting>(this);
  /** The batches that the response waits for, and how many of them have no final result yet. */
  readonly #awaited: ProducedBatch[] = [];
  #unsettled = 0;
  /** The results of all batches, once the request waits. */
  #responses: readonly TopicResults[] | null = null;

  constructor(shared: Shared, request: ProduceRequest, context: RequestContext) {
    super();
    this.broker = shared.broker;
    this.longBatches = shared.longBatches;
    this.refusedBatches = shared.refusedBatches;
    this.writeGroup = shared.writeGroup;
    this.request = request;
    this.context = context;
  }

  /** Needs no generator for the most common request, which has one batch that needs no preparation or verification. */
  run(): ProduceResult | Steps<ProduceResult> {
    const { transactionalId, topicData } = this.request;
    const topic = topicData[0];
    if (transactionalId !== null || topicData.length !== 1 || topic!.partitionData.length !== 1) {
      return this.#appendAll();
    }
    const appended = this.#append(topic!, 0);
    return isSteps(appended) ? this.#respondToPrepared(appended) : this.#respondToOnly(appended);
  }

  *#respondToPrepared(appending: Steps<PartitionResult>): Steps<ProduceResult> {
    return this.#respondToOnly(yield* appending);
  }

  #respondToOnly(result: PartitionResult): ProduceResult {
    const { name, topicId } = this.request.topicData[0]!;
    return this.#respond([{ name, topicId, partitionResponses: [result] }]);
  }

  /** Appends the batches one by one, and yields between them. */
  *#appendAll(): Steps<ProduceResult> {
    const { broker, request, context } = this;
    if (request.transactionalId !== null) this.admissions = yield* admitTransaction(broker, request, context);
    const responses: TopicResults[] = [];
    let isBegun = false;
    for (const topic of request.topicData) {
      const partitionResponses: PartitionResult[] = [];
      responses.push({ name: topic.name, topicId: topic.topicId, partitionResponses });
      for (let index = 0; index < topic.partitionData.length; index++) {
        if (isBegun) yield;
        isBegun = true;
        // Stops if the connection has closed, because closing releases the buffer that holds the request.
        if (context.connection.closed) return NO_RESPONSE;
        const appended = this.#append(topic, index);
        partitionResponses.push(isSteps(appended) ? yield* appended : appended);
      }
    }
    return this.#respond(responses);
  }

  #append(topic: TopicData, index: number): PartitionResult | Steps<PartitionResult> {
    const name = topicNameIn(topic, this.broker, this.context);
    const asked = topic.name || topic.topicId;
    return new ProducedBatch(this, { name, asked }, topic.partitionData[index]!).append();
  }

  /** Called when all batches are appended. */
  #respond(responses: readonly TopicResults[]): ProduceResult {
    const { broker, request: { acks, timeoutMs }, context } = this;
    if (acks === 0) return hasErrors(responses) ? closeInsteadOf({ responses }, context) : NO_RESPONSE;
    if (this.#unsettled === 0) return this.#responseOf(responses);
    this.#responses = responses;
    broker.replicas.counters.waitingProduces++;
    if (acks === ACKS_ALL) broker.timeouts.start(this.#deadline, timeoutMs);
    return this;
  }

  waitFor(batch: ProducedBatch): void {
    this.#awaited.push(batch);
    this.#unsettled++;
  }

  onSettled(): void {
    if (--this.#unsettled > 0 || this.#responses === null) return;
    this.broker.timeouts.cancel(this.#deadline);
    this.broker.replicas.counters.waitingProduces--;
    if (hasErrors(this.#responses)) void this.#completeWithErrors(this.#responses);
    else this.complete({ responses: this.#responses });
  }

  /** A leader resigns while the metadata is being applied, so the next leader is known only afterwards. */
  async #completeWithErrors(responses: readonly TopicResults[]): Promise<void> {
    await Promise.resolve();
    this.complete(this.#responseOf(responses));
  }

  onTimeout(): void {
    for (const batch of this.#awaited) batch.onTimeout();
  }

  #responseOf(responses: readonly TopicResults[]): ProduceResponse {
    const namesLeaders = this.context.apiVersion >= FIRST_LEADER_VERSION && hasErrors(responses);
    return namesLeaders ? withCurrentLeaders(this.broker, responses, this.context) : { responses };
  }
}

function hasErrors(responses: readonly TopicResults[]): boolean {
  for (let topicAt = 0; topicAt < responses.length; topicAt++) {
    const results = responses[topicAt]!.partitionResponses;
    for (let at = 0; at < results.length; at++) if (results[at]!.errorCode !== ErrorCode.NONE) return true;
  }
  return false;
}

/** Adds the current leader to each partition result that failed because this broker is not the leader (KIP-951). */
function withCurrentLeaders(
  broker: BrokerContext,
  responses: readonly TopicResults[],
  context: RequestContext,
): ProduceResponse {
  const leaders = new CurrentLeaders(broker, context);
  for (const { name, topicId, partitionResponses } of responses) {
    for (const result of partitionResponses) {
      result.currentLeader = leaders.of({ topic: name, topicId, index: result.index }, result.errorCode);
    }
  }
  return { responses, nodeEndpoints: leaders.endpoints() };
}

/** Records of a transaction need a permission on the transactional id, in addition to the permissions on the topics. */
function mayTransact(broker: BrokerContext, request: ProduceRequest, context: RequestContext): boolean {
  const isTransactional = request.topicData.some(({ partitionData }) =>
    partitionData.some(({ records }) => records !== null && isTransactionalBatch(records))
  );
  const { transactionalId } = request;
  return !isTransactional ||
    (transactionalId !== null &&
      broker.access.allows(context, PRODUCE_PERMISSIONS.transactionalId, transactionalId));
}

function isTransactionalBatch(records: Uint8Array): boolean {
  const batch = new BatchCursor(records);
  return batch.next() && batch.isTransactional;
}

function refuseAll(request: ProduceRequest, context: RequestContext) {
  const errorCode = ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  const response = refusal(request, { errorCode, errorMessage: null });
  return request.acks === 0 ? closeInsteadOf(response, context) : response;
}

/** With acks=0, closing the connection is the only way to tell the producer of an error. */
function closeInsteadOf(response: ProduceResponse, context: RequestContext): typeof NO_RESPONSE {
  context.unsentResponse = response;
  context.connection.close();
  return NO_RESPONSE;
}

function refusal({ topicData }: ProduceRequest, error: RequestError): ProduceResponse {
  return {
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({
        index,
        baseOffset: -1,
        logStartOffset: -1,
        ...error,
      })),
    })),
  };
}
