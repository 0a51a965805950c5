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

import { runSteps } from "../../../common/core/work/runner.ts";
import { andThen, isSteps, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { FINAL_EPOCH } from "../../../common/protocol/fetch_session.ts";
import {
  fetch as fetchApi,
  type FetchRequest,
  type FetchResponse,
} from "../../../common/protocol/messages/01_fetch.ts";
import { type Handler, handler, type RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { type CurrentLeader, CurrentLeaders } from "../current_leaders.ts";
import { type FetchPlan, planFetch } from "../fetch/plan.ts";
import { type Fetch, fetchOf, hasMovedOn, hasNews, readRound, type Round } from "../fetch/round.ts";
import type { FetchedPartition } from "../fetch/session.ts";
import type { SessionLinks } from "../fetch/session_links.ts";
import { type FetchPlace, type FetchWait, FetchWatch } from "../fetch/watch.ts";
import type { PartitionRead } from "../fetch/partition_reads.ts";
import type { FetchReader } from "../fetch/readers.ts";
import { handleRepair } from "../repair/repair_reads.ts";
import { isSluiceClient } from "../../server/connection/connection_activity.ts";

type FetchResult = FetchResponse | Promise<FetchResponse>;
type Topic = FetchResponse["responses"][number];
type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Upper limit for a request's `maxWaitMs`. No real client waits longer, and a mistaken larger value would only keep the
 * request in memory.
 */
const MAX_WAIT_MS = 15 * 60 * 1000;

/** The first version whose clients know KAFKA_STORAGE_ERROR. */
const FIRST_WITH_STORAGE_ERROR = 6;

const NO_BYTES = new Uint8Array(0);

export function fetchHandler(broker: BrokerContext): Handler {
  return handler(fetchApi, (request, context) => {
    const { earlier } = context;
    if (earlier === undefined) return handleFetch(broker, request, context);
    // Waits for the connection's previous fetch, because that one could otherwise report a newer state than this one.
    endPreviousWait(broker, request);
    return respondAfter(earlier, () => handleFetch(broker, request, context));
  }, { overlap: "same" });
}

/**
 * Completes the waiting request of the session that `request` continues, wakes or closes. Responses are sent in request
 * order, so the waiting request would otherwise delay this one. Returns the session.
 */
function endPreviousWait({ fetchSessions }: BrokerContext, request: FetchRequest) {
  const { sessionId, sessionEpoch, wakesSessionId } = request;
  const session = fetchSessions.find(sessionId || wakesSessionId);
  if (wakesSessionId > 0 || sessionEpoch === FINAL_EPOCH || sessionEpoch === session?.nextEpoch) {
    session?.links.waiting?.finish();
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
  if (reading !== null) return respondAfter(reading, () => handleFetch(broker, request, context));
  const plan = planFetch(broker, request, context);
  if (typeof plan === "number") return { errorCode: plan, sessionId: 0, responses: [] };
  const incoming = fetchOf(broker, request, context, plan);
  incoming.reader.onRequest();
  if (!incoming.reader.isReplica) broker.groups.readers.onRequest(incoming);
  const first = read(broker, incoming, { partitions: plan.partitions, isFirst: true });
  return andThen(first, (round) => respondOrWait(broker, incoming, round));
}

/** Waits for the previous request of the connection or the session, then handles this request. */
function* respondAfter(
  previous: Promise<unknown>,
  next: () => FetchResult | Steps<FetchResult>,
): Steps<FetchResult> {
  yield previous;
  const work = next();
  return isSteps(work) ? yield* work : work;
}

/**
 * Reads the records for a request. If the read takes several steps, the next request of the session waits until they
 * are done.
 */
function read(
  broker: BrokerContext,
  fetch: Fetch,
  what: { readonly partitions: readonly FetchedPartition[]; readonly isFirst: boolean },
): Round | Steps<Round> {
  const work = readRound(broker, fetch, what);
  const { session } = fetch.plan;
  return session !== null && isSteps(work) ? session.read(work) : work;
}

function respondOrWait(broker: BrokerContext, fetch: Fetch, round: Round): FetchResult {
  const { plan } = fetch;
  const minBytes = round.isComing ? Math.max(1, fetch.minBytes) : fetch.minBytes;
  const enough = round.urgent || round.isFull || round.bytes >= minBytes ||
    maxWaitMs(broker, fetch, round) <= 0;
  const isEmpty = plan.partitions.length === 0 && (plan.session?.partitions.size ?? 0) === 0;
  // Responds at once to the request that opens a follower's session. The follower needs the session id from this
  // response before it can end a wait.
  const begins = !plan.incremental && plan.session?.isFollower === true;
  // Also responds at once if a partition changed while the partitions were being read. A wait that starts now would not
  // be notified of that change.
  if (enough || isEmpty || begins || hasMovedOn(fetch, round)) return respond(broker, fetch, round);
  return waitThenRespond(broker, fetch, round);
}

/**
 * Returns how long the fetch may wait. As in Kafka, a wait for remote storage uses `remote.fetch.max.wait.ms` instead
 * of the request's value.
 */
function maxWaitMs({ config }: BrokerContext, { request }: Fetch, { isComing }: Round): number {
  return isComing ? config.get("remote.fetch.max.wait.ms") : Math.min(request.maxWaitMs, MAX_WAIT_MS);
}

/**
 * Waits for more records, then reads the partitions again and responds. An incremental fetch reads only the changed
 * partitions again.
 */
function waitThenRespond(broker: BrokerContext, fetch: Fetch, first: Round): Promise<FetchResponse> {
  const { context, plan, reader } = fetch;
  const links = plan.session?.links;
  if (links !== undefined) keepNews(links, first);
  // The records of the first round are read again after the wait.
  context.connection.unsent?.reserve(context, 0);
  return new Promise((resolve, reject) => {
    const wait: FetchWait = {
      missingBytes: fetch.minBytes - first.bytes,
      maxWaitMs: maxWaitMs(broker, fetch, first),
      wantsHighWatermark: reader.wantsHighWatermark,
    };
    const places = links === undefined ? placesOf(fetch, first) : [];
    const unwatchMemory = first.lacksMemory
      ? context.connection.unsent?.whenFree(() => watch.finish())
      : undefined;
    let unwatchConnection = () => {};
    const leave = () => {
      unwatchMemory?.();
      if (links?.waiting === watch) links.waiting = null;
    };
    const watch = new FetchWatch(places, wait, broker.platform.timers, () => {
      unwatchConnection();
      leave();
      // This callback may run inside another request's append, so it must not throw.
      try {
        const partitions = links !== undefined && plan.incremental ? links.toRead() : plan.partitions;
        const work = read(broker, fetch, { partitions, isFirst: false });
        const round = isSteps(work) ? runSteps(work, { loop: broker.platform, what: fetchApi.name }) : work;
        if (round instanceof Promise) round.then((loaded) => resolve(respond(broker, fetch, loaded)), reject);
        else resolve(respond(broker, fetch, round));
      } catch (error) {
        reject(error);
      }
    });
    if (links !== undefined) links.waiting = watch;
    unwatchConnection = context.connection.onClose(() => {
      if (!context.connection.closed) return watch.finish();
      watch.abandon();
      leave();
    });
  });
}

function placesOf({ reader }: Fetch, { partitions, reads }: Round): FetchPlace[] {
  return reads.flatMap(({ replica }, index) =>
    replica === undefined ? [] : [reader.placeAt(replica, partitions[index]!.fetchOffset)]
  );
}

function respond(broker: BrokerContext, fetch: Fetch, round: Round): FetchResponse {
  const { plan } = fetch;
  const throttleTimeMs = fetch.reader.isReplica ? 0 : broker.quotas.admitFetch(fetch.context, round.bytes);
  if (throttleTimeMs > 0) return { ...withheld(broker, plan, round), throttleTimeMs };
  const leaders = new CurrentLeaders(broker, fetch.context);
  const responses: { topic: string; topicId: string; partitions: Mutable<Topic["partitions"][number]>[] }[] =
    [];
  const { session } = plan;
  for (let index = 0; index < round.reads.length; index++) {
    const wanted = round.partitions[index]!;
    const read = round.reads[index]!;
    if (plan.incremental && !hasNews(wanted, read)) continue;
    countRead(broker, fetch.reader, wanted, read);
    // Remembers the high watermark and log start offset that were sent to the client. A follower ignores both offsets
    // if the response has a diverging epoch. In that case, stores -1, which means "not sent".
    const isTaken = read.divergingEpoch === undefined;
    wanted.toldHighWatermark = isTaken ? read.highWatermark : -1;
    wanted.toldLogStartOffset = isTaken ? read.logStartOffset : -1;
    if (read.records !== null) session?.moveToEnd(wanted);
    let topic = responses.at(-1);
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
  { session, incremental }: FetchPlan,
  round: Round,
): FetchResponse {
  const empty = { errorCode: ErrorCode.NONE, sessionId: 0, responses: [] };
  if (session === null) return empty;
  if (!incremental) {
    fetchSessions.remove(session.id);
    return empty;
  }
  keepNews(session.links, round);
  return { ...empty, sessionId: session.id };
}

/** Makes the session read the partitions again whose news in `round` is not sent. */
function keepNews(links: SessionLinks, { partitions, reads }: Round): void {
  partitions.forEach((one, index) => hasNews(one, reads[index]!) && links.change(one));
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
    // Some other clients fail at a tagged field that they do not know.
    isRemoteFailure: read.isRemoteFailure === true && isSluiceClient(context.connection),
  };
}
