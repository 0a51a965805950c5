/**
 * Fetch (1): reads record batches. Waits until `minBytes` bytes can be read or `maxWaitMs` has passed.
 *
 * The first batch is returned even if it exceeds the byte limits; otherwise a consumer could never get past a large
 * batch. If the fetch offset is inside a batch, the whole batch is returned.
 *
 * Consumers and followers both use this handler. Sluice adds two request fields: `isRepair` hands the request to
 * repair/repair_reads.ts, and `wakesSessionId` ends the wait of that session's current fetch.
 *
 * Versions:
 * - v7+ has incremental sessions (KIP-227).
 * - v9+ checks leader epochs (KIP-320).
 * - v12+ reports where the client's log diverges from this log (KIP-595).
 * - v13+ identifies topics by id (KIP-516).
 */

import { Deadline } from "../../../common/core/collections/deadlines.ts";
import { Later, type Pending } from "../../../common/core/work/later.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { isSteps, type Steps } from "../../../common/core/work/steps.ts";
import type { Waiting } from "../../../common/core/work/timeouts.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { FINAL_EPOCH } from "../../../common/protocol/fetch_session.ts";
import {
  fetch as api,
  type FetchRequest,
  type FetchResponse,
} from "../../../common/protocol/messages/01_fetch.ts";
import { isSluiceClient } from "../../server/connection/connection_activity.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { refuseFetch } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { type CurrentLeader, CurrentLeaders } from "../current_leaders.ts";
import type { PartitionRead } from "../fetch/partition_reads.ts";
import { type Fetch, planFetch } from "../fetch/plan.ts";
import { CONSUMER_PERMISSIONS, type FetchReader } from "../fetch/readers.ts";
import { hasMovedOn, hasNews, readRound, type Round } from "../fetch/round.ts";
import type { FetchedPartition, FetchSession } from "../fetch/session.ts";
import type { FetchPlace, FetchWaiter } from "../fetch/waiting_fetches.ts";
import { handleRepair } from "../repair/repair_reads.ts";
import { brokerApi } from "./declaration.ts";

type FetchResult = FetchResponse | Pending<FetchResponse>;
type Topic = FetchResponse["responses"][number];
type TopicUnderWay = Topic & { readonly partitions: Topic["partitions"][number][] };

/**
 * Upper limit for a request's `maxWaitMs`. No real client waits longer, and a mistaken larger value would only keep the
 * request in memory.
 */
const MAX_WAIT_MS = 15 * 60 * 1000;

/** The first version whose clients know KAFKA_STORAGE_ERROR. */
const FIRST_WITH_STORAGE_ERROR = 6;

const NO_BYTES = new Uint8Array(0);
const NO_PLACES: readonly FetchPlace[] = [];

export const fetchApi = brokerApi(api, {
  overlap: "same",
  refusal: refuseFetch,
  permissions: CONSUMER_PERMISSIONS,
  serve: (broker) => (request, context) => {
    const { earlier } = context;
    if (earlier === undefined) return handleFetch(broker, request, context);
    // Waits for the connection's previous fetch, because that one could otherwise report a newer state than this one.
    endPreviousWait(broker, request);
    return handleAfter(earlier.answered(), broker, { request, context });
  },
});

/**
 * Completes the waiting request of the session that `request` continues, wakes or closes. Responses are sent in request
 * order, so the waiting request would otherwise delay this one. Returns the session.
 */
function endPreviousWait({ fetchSessions }: BrokerContext, request: FetchRequest) {
  const { sessionId, sessionEpoch, wakesSessionId } = request;
  const session = fetchSessions.find(sessionId || wakesSessionId);
  if (wakesSessionId > 0 || sessionEpoch === FINAL_EPOCH || sessionEpoch === session?.nextEpoch) {
    session?.waiting?.finish();
  }
  return session;
}

/**
 * Handles a Fetch request.
 *
 * Requests of the same session run one at a time. Otherwise an older request could be served with the offsets of a
 * newer one.
 */
function handleFetch(
  broker: BrokerContext,
  request: FetchRequest,
  context: RequestContext,
): FetchResult | Steps<FetchResult> {
  if (request.isRepair) return handleRepair(broker, request, context);
  const session = endPreviousWait(broker, request);
  const reading = session?.reading ?? null;
  if (reading !== null) return handleAfter(reading, broker, { request, context });
  const fetch = planFetch(broker, request, context);
  if (typeof fetch === "number") return { errorCode: fetch, sessionId: 0, responses: [] };
  fetch.reader.onRequest();
  if (!fetch.reader.isReplica) broker.groups.readers.onRequest(fetch);
  const first = read(broker, fetch, true);
  return isSteps(first) ? respondAfterRead(broker, fetch, first) : respondOrWait(broker, fetch, first);
}

/** Waits for the previous request of the connection or the session, then handles this request. */
function* handleAfter(
  previous: Promise<unknown>,
  broker: BrokerContext,
  { request, context }: Pick<Fetch, "request" | "context">,
): Steps<FetchResult> {
  yield previous;
  const work = handleFetch(broker, request, context);
  return isSteps(work) ? yield* work : work;
}

/**
 * Reads the records for a request. If the read takes several steps, the next request of the session waits until they
 * are done.
 */
function read(broker: BrokerContext, fetch: Fetch, isFirst: boolean): Round | Steps<Round> {
  const work = readRound(broker, fetch, isFirst);
  return fetch.session !== null && isSteps(work) ? fetch.session.read(work) : work;
}

function* respondAfterRead(broker: BrokerContext, fetch: Fetch, reading: Steps<Round>): Steps<FetchResult> {
  return respondOrWait(broker, fetch, yield* reading);
}

function respondOrWait(broker: BrokerContext, fetch: Fetch, round: Round): FetchResult {
  const { session, context } = fetch;
  const minBytes = round.isComing ? Math.max(1, fetch.minBytes) : fetch.minBytes;
  const enough = round.urgent || round.isFull || round.bytes >= minBytes ||
    maxWaitMs(broker, fetch, round) <= 0 || context.connection.hasEnded === true;
  const isEmpty = session === null ? fetch.partitions.length === 0 : session.isEmpty;
  // Responds at once to the request that opens a follower's session. The follower needs the session id from this
  // response before it can end a wait.
  const begins = !fetch.incremental && session?.isFollower === true;
  // Also responds at once if a partition changed while the partitions were being read. A wait that starts now would not
  // be notified of that change.
  if (enough || isEmpty || begins || hasMovedOn(fetch, round)) return respond(broker, fetch, round);
  return new WaitingFetch(broker, fetch, round);
}

/**
 * Returns how long the fetch may wait. As in Kafka, a wait for tiered storage uses `remote.fetch.max.wait.ms` instead
 * of the request's value.
 */
function maxWaitMs({ config }: BrokerContext, { request }: Fetch, { isComing }: Round): number {
  return isComing ? config.get("remote.fetch.max.wait.ms") : Math.min(request.maxWaitMs, MAX_WAIT_MS);
}

/**
 * A request that waits until enough bytes are readable, a partition's state changes, or its time is up. It then reads
 * its partitions again and responds. It has no result if the client has gone.
 */
class WaitingFetch extends Later<FetchResponse> implements FetchWaiter, Waiting {
  isWaiting = true;
  readonly #broker: BrokerContext;
  readonly #fetch: Fetch;
  readonly #deadline = new Deadline<Waiting>(this);
  /** The wait lists that hold this request. A request of a session is notified through its session instead. */
  readonly #places: readonly FetchPlace[] = NO_PLACES;
  #missingBytes: number;
  readonly #unwatchMemory: (() => void) | undefined;

  constructor(broker: BrokerContext, fetch: Fetch, first: Round) {
    super();
    const { context, context: { connection }, session } = fetch;
    this.#broker = broker;
    this.#fetch = fetch;
    this.#missingBytes = fetch.minBytes - first.bytes;
    // The records of the first round are read again after the wait.
    connection.unsent?.reserve(context, 0);
    if (session === null) {
      this.#places = placesOf(fetch, first);
      for (const place of this.#places) place.add(this);
    } else {
      keepNews(session, first);
      session.waiting = this;
    }
    broker.timeouts.start(this.#deadline, maxWaitMs(broker, fetch, first));
    if (first.lacksMemory) this.#unwatchMemory = connection.unsent?.whenFree(this.finish.bind(this));
    context.wait = this;
  }

  onClientEnded(): void {
    if (this.#fetch.context.connection.closed) this.#leave();
    else this.finish();
  }

  onReadable(bytes: number): void {
    this.#missingBytes -= bytes;
    if (this.#missingBytes <= 0) this.finish();
  }

  onMoved(): void {
    if (this.#fetch.reader.wantsHighWatermark) this.finish();
  }

  onTimeout(): void {
    this.finish();
  }

  /** Responds with the available records. This may run inside another request's append, so it never throws. */
  finish(): void {
    if (!this.isWaiting) return;
    this.#leave();
    try {
      const work = read(this.#broker, this.#fetch, false);
      if (isSteps(work)) void this.#finishAfter(work);
      else this.complete(respond(this.#broker, this.#fetch, work));
    } catch (error) {
      this.fail(error);
    }
  }

  async #finishAfter(reading: Steps<Round>): Promise<void> {
    try {
      const round = runSteps(reading, { loop: this.#broker.platform, what: api.name });
      this.complete(respond(this.#broker, this.#fetch, round instanceof Promise ? await round : round));
    } catch (error) {
      this.fail(error);
    }
  }

  #leave(): void {
    this.isWaiting = false;
    this.#broker.timeouts.cancel(this.#deadline);
    const { session } = this.#fetch;
    if (session === null) { for (const place of this.#places) place.delete(this); }
    else if (session.waiting === this) session.waiting = null;
    this.#unwatchMemory?.();
  }
}

function placesOf({ reader }: Fetch, { partitions, reads }: Round): FetchPlace[] {
  return reads.flatMap(({ replica }, index) =>
    replica === undefined ? [] : [reader.placeAt(replica, partitions[index]!.fetchOffset)]
  );
}

function respond(broker: BrokerContext, fetch: Fetch, round: Round): FetchResponse {
  const { session } = fetch;
  const throttleTimeMs = fetch.reader.isReplica ? 0 : broker.quotas.admitFetch(fetch.context, round.bytes);
  if (throttleTimeMs > 0) return { ...withheld(broker, fetch, round), throttleTimeMs };
  const leaders = new CurrentLeaders(broker, fetch.context);
  const responses: TopicUnderWay[] = [];
  let topic: TopicUnderWay | undefined;
  for (let index = 0; index < round.reads.length; index++) {
    const wanted = round.partitions[index]!;
    const read = round.reads[index]!;
    if (fetch.incremental && !hasNews(wanted, read)) continue;
    countRead(broker, fetch.reader, wanted, read);
    // Remembers the high watermark and log start offset that were sent to the client. A follower ignores both offsets
    // if the response has a diverging epoch. In that case, stores -1, which means "not sent".
    const isTaken = read.divergingEpoch === undefined;
    wanted.toldHighWatermark = isTaken ? read.highWatermark : -1;
    wanted.toldLogStartOffset = isTaken ? read.logStartOffset : -1;
    if (read.records !== null) session?.moveToEnd(wanted);
    if (topic === undefined || topic.topic !== wanted.topic || topic.topicId !== wanted.topicId) {
      topic = { topic: wanted.topic, topicId: wanted.topicId, partitions: [] };
      responses.push(topic);
    }
    if (read.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && read.replica !== undefined) {
      const { reportedStartOffset: startOffset, highWatermark: endOffset } = read.replica;
      fetch.context.validOffsets ??= { startOffset, endOffset };
    }
    const errorCode = errorCodeFor(fetch.context, read.errorCode);
    topic.partitions.push(
      describe(wanted, read, {
        errorCode,
        currentLeader: leaders.of(wanted, read.errorCode),
        context: fetch.context,
      }),
    );
  }
  if (round.bytes > 0 && !fetch.reader.isReplica) broker.groups.readers.onRecords(fetch.context.connection);
  const sessionId = session?.id ?? 0;
  return { errorCode: ErrorCode.NONE, sessionId, responses, nodeEndpoints: leaders.endpoints() };
}

/**
 * Builds the response to a consumer that is over its quota. As in Kafka, it has no partitions and opens no session. An
 * existing session reports these partitions in its next response.
 */
function withheld(
  { fetchSessions }: BrokerContext,
  { session, incremental }: Fetch,
  round: Round,
): FetchResponse {
  const empty = { errorCode: ErrorCode.NONE, sessionId: 0, responses: [] };
  if (session === null) return empty;
  if (!incremental) {
    fetchSessions.remove(session.id);
    return empty;
  }
  keepNews(session, round);
  return { ...empty, sessionId: session.id };
}

/** Makes the session read the partitions again whose news in `round` is not sent. */
function keepNews(session: FetchSession, { partitions, reads }: Round): void {
  for (let index = 0; index < partitions.length; index++) {
    if (hasNews(partitions[index]!, reads[index]!)) session.change(partitions[index]!);
  }
}

function countRead(
  { replicas }: BrokerContext,
  reader: FetchReader,
  wanted: FetchedPartition,
  { replica, records, errorCode }: PartitionRead,
): void {
  replicas.counters.onRead(replica?.traffic, {
    bytes: records?.byteLength ?? 0,
    records: records === null ? 0 : records.endOffset - wanted.fetchOffset,
    isFailure: errorCode !== ErrorCode.NONE,
    isReplica: reader.isReplica,
  });
  if (replica !== undefined && records !== null) reader.onGiven(replica, records.byteLength);
}

/**
 * Replaces KAFKA_STORAGE_ERROR for consumers before v6, which may not know that code. As in Kafka, they get
 * NOT_LEADER_OR_FOLLOWER, which makes them refresh their metadata.
 */
function errorCodeFor({ apiVersion }: RequestContext, errorCode: number): number {
  return errorCode === ErrorCode.KAFKA_STORAGE_ERROR && apiVersion < FIRST_WITH_STORAGE_ERROR
    ? ErrorCode.NOT_LEADER_OR_FOLLOWER
    : errorCode;
}

function describe(
  wanted: FetchedPartition,
  read: PartitionRead,
  { errorCode, currentLeader, context }: {
    readonly context: RequestContext;
    readonly errorCode: number;
    readonly currentLeader: CurrentLeader | undefined;
  },
): Topic["partitions"][number] {
  return {
    partitionIndex: wanted.index,
    errorCode,
    highWatermark: read.highWatermark,
    lastStableOffset: read.lastStableOffset,
    logStartOffset: read.logStartOffset,
    divergingEpoch: read.divergingEpoch,
    currentLeader,
    preferredReadReplica: read.preferredReadReplica,
    abortedTransactions: read.abortedTransactions,
    records: read.records ?? NO_BYTES,
    compaction: read.compaction ?? null,
    isUndelayed: read.isUndelayed,
    // Some other clients fail at a tagged field that they do not know.
    isRemoteFailure: read.isRemoteFailure === true && isSluiceClient(context.connection),
  };
}
