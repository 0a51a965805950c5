/**
 * ShareFetch (78): lets a member of a share group acknowledge records and acquire more (KIP-932). Version 2 adds a
 * strict record limit (KIP-1206) and lock renewal (KIP-1222).
 *
 * A request lists only the partitions to add to its share session or to remove from it. Like Kafka, the broker does not
 * check that the client is a group member or has these partitions assigned.
 *
 * Kafka clients get their response when its acknowledgements are stored. Sluice's own share consumers (workers) get new
 * records at once, and the result of those acknowledgements with a later response. So they work while the state is
 * written and replicated.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  shareFetch,
  type ShareFetchRequest,
  type ShareFetchResponse,
} from "../../../common/protocol/messages/78_share_fetch.ts";
import type { RequestError } from "../../../common/protocol/refusals.ts";
import { type Handler, handler, type RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { COPIED_BYTES } from "../fetch/readers.ts";
import { type LedShare, NO_ERROR } from "../shares/led_share.ts";
import {
  type AcknowledgeResult,
  CLOSE_EPOCH,
  OPEN_EPOCH,
  partitionKey,
  type SessionPartition,
} from "../shares/sessions.ts";
import { Fetched, type FetchLimits, ShareFetch } from "../shares/share_fetch.ts";
import {
  acknowledge,
  checkMember,
  checkPlace,
  confirm,
  failure,
  hasAcknowledgements,
  type InSession,
  type RequestedPartition,
  sessionResponse,
} from "../shares/share_requests.ts";

const RECORD_LIMIT_MODE = 1;
/**
 * Upper limit for a request's `maxWaitMs`. No real client waits longer, and a mistaken larger value would only keep the
 * request in memory.
 */
const MAX_WAIT_MS = 15 * 60 * 1000;
/** A share session may contain at most this many partitions that are not yet in this broker's metadata. */
const MAX_UNKNOWN_PARTITIONS = 1_000;

interface Asked extends InSession {
  readonly request: ShareFetchRequest;
}

interface FetchResult extends RequestedPartition {
  readonly fetched: Fetched;
}

export function shareFetchHandler(broker: BrokerContext): Handler {
  return handler(shareFetch, async (request, context) => {
    const { sessions } = broker.shares;
    const refusal = checkMember(broker, request, context) ?? checkRequest(request);
    if (refusal !== null) return refused(refusal);
    const { groupId, memberId, shareSessionEpoch: epoch } = request;
    const session = epoch === OPEN_EPOCH
      ? sessions.open(groupId!, memberId!, context.connection)
      : sessions.advance(groupId!, memberId!, epoch);
    // Delays the error response when the session limit is reached, because the client would otherwise retry
    // immediately.
    if (session === ErrorCode.SHARE_SESSION_LIMIT_REACHED) await pause(broker, request, context);
    if (typeof session === "number") return refused(failure(session));
    session.followsLocks = request.followsLocks;
    const asked = { request, context, session };
    if (!updateSession(broker, asked)) {
      sessions.close(session);
      const message = `a share session may name at most ${MAX_UNKNOWN_PARTITIONS} unknown partitions`;
      return refused(failure(ErrorCode.INVALID_REQUEST, message));
    }
    const own = hasAcknowledgements(request) ? acknowledge(broker, request, asked) : [];
    const fetched = epoch === CLOSE_EPOCH || request.isRenewAck ? [] : await fetch(broker, asked);
    const mayPostpone = request.isSluiceWorker && fetched.some((one) => one.fetched.byteLength > 0);
    const nowMs = broker.platform.clock.monotonicMs();
    const acknowledged = await confirm(session, own, {
      mayPostpone,
      nowMs,
      epoch: request.wantsStoredEpoch ? epoch : undefined,
    });
    if (epoch === CLOSE_EPOCH) sessions.close(session);
    return respond(broker, asked, { acknowledged, fetched });
  });
}

function refused(error: RequestError): ShareFetchResponse {
  return { ...error, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}

/** Rejects invalid combinations of fields in a ShareFetch request. The error message is the same as Kafka's. */
function checkRequest(request: ShareFetchRequest): RequestError | null {
  const limits = request.isRenewAck ? ["maxBytes", "minBytes", "maxRecords", "maxWaitMs"] as const : [];
  const wrong = limits.filter((name) => request[name] !== 0).map((name) => `${name} must be set to 0, `);
  if (wrong.length > 0) return failure(ErrorCode.INVALID_REQUEST, `${wrong.join("")}if isRenewAck is true.`);
  return request.shareSessionEpoch === OPEN_EPOCH && hasAcknowledgements(request)
    ? failure(ErrorCode.INVALID_REQUEST)
    : null;
}

/** Waits for the request's maximum wait time, or until its connection closes. */
function pause(
  { platform }: BrokerContext,
  request: ShareFetchRequest,
  context: RequestContext,
): Promise<void> {
  return new Promise((resolve) => {
    const timer = platform.timers.after(waitMsOf(request), () => (unwatch(), resolve()));
    const unwatch = context.connection.onClose(() => (timer.cancel(), resolve()));
  });
}

function waitMsOf({ maxWaitMs }: ShareFetchRequest): number {
  return Math.max(0, Math.min(maxWaitMs, MAX_WAIT_MS));
}

/**
 * Adds the request's partitions to the share session, and removes those in `forgottenTopicsData`. Returns false if the
 * session then has too many partitions that are not in the metadata.
 */
function updateSession({ metadata }: BrokerContext, { request, session: { partitions } }: Asked): boolean {
  const before = partitions.size;
  for (const { topicId, partitions: named } of request.topics) {
    for (const { partitionIndex: index } of named) {
      const key = partitionKey(topicId, index);
      if (!partitions.has(key)) partitions.set(key, { topicId, index, isOwed: true });
    }
  }
  const hasGrown = partitions.size > before;
  for (const { topicId, partitions: forgotten } of request.forgottenTopicsData) {
    for (const index of forgotten) partitions.delete(partitionKey(topicId, index));
  }
  const isUnknown = ({ topicId, index }: RequestedPartition) =>
    metadata.topicById(topicId)?.partitions[index] === undefined;
  return !hasGrown || [...partitions.values()].filter(isUnknown).length <= MAX_UNKNOWN_PARTITIONS;
}

/**
 * Acquires records from the session's partitions. A partition is in the result if it has records, an error or a count
 * of deleted records. It is also included if it is new in the session, or if its previous result was an error.
 */
async function fetch(broker: BrokerContext, asked: Asked): Promise<FetchResult[]> {
  const { request, context, session } = asked;
  const limits = limitsOf(broker, asked);
  const results: FetchResult[] = [];
  const add = (partition: SessionPartition, fetched: Fetched) => {
    const isFailed = fetched.error !== NO_ERROR;
    if (isFailed || fetched.byteLength > 0 || fetched.deletedRecords > 0 || partition.isOwed) {
      results.push({ topicId: partition.topicId, index: partition.index, fetched });
    }
    partition.isOwed = isFailed;
  };
  const shares = new Map<LedShare, SessionPartition>();
  for (const partition of session.partitions.values()) {
    const found = checkPlace(broker, partition, context) ||
      broker.replicas.leaderById(partition.topicId, partition.index);
    if (typeof found === "number") add(partition, new Fetched(failure(found)));
    else if (limits.maxRecords > 0 && limits.maxBytes > 0) shares.set(session.group.use(found), partition);
  }
  if (shares.size === 0) return results;
  session.fetch?.finish();
  const running = session.fetch = new ShareFetch(broker, [...shares.keys()], limits);
  const unwatch = context.connection.onClose(() => running.finish());
  for (const [share, fetched] of await running.result.finally(unwatch)) {
    const partition = shares.get(share)!;
    if (request.isSluiceWorker) {
      fetched.deletedRecords = share.untoldDeleted;
      share.untoldDeleted = 0;
    }
    add(partition, fetched);
    // A partition that has given records comes last in the next request, so that it cannot starve the others.
    const key = partitionKey(partition.topicId, partition.index);
    if (fetched.byteLength > 0 && session.partitions.delete(key)) session.partitions.set(key, partition);
  }
  if (session.fetch === running) session.fetch = null;
  context.connection.unsent?.reserve(
    context,
    results.reduce((sum, { fetched }) => sum + fetched.byteLength, 0),
  );
  return results;
}

function limitsOf({ config, quotas }: BrokerContext, { request, context, session }: Asked): FetchLimits {
  const maxBytes = Math.min(
    request.maxBytes,
    config.get("fetch.max.bytes"),
    quotas.maxShareFetchBytes(context),
    context.connection.unsent?.responseBytes ?? Infinity,
    COPIED_BYTES,
  );
  return {
    member: session.memberId,
    maxRecords: request.maxRecords,
    batchSize: request.batchSize,
    isStrict: request.shareAcquireMode === RECORD_LIMIT_MODE,
    minBytes: Math.min(request.minBytes, maxBytes),
    maxBytes,
    maxWaitMs: waitMsOf(request),
  };
}

function respond(
  broker: BrokerContext,
  asked: Asked,
  results: { readonly acknowledged: readonly AcknowledgeResult[]; readonly fetched: readonly FetchResult[] },
): ShareFetchResponse {
  const merged = new Map<string, FetchResult & AcknowledgeResult>();
  for (const { topicId, index, fetched } of results.fetched) {
    merged.set(partitionKey(topicId, index), { topicId, index, fetched, error: NO_ERROR });
  }
  for (const { topicId, index, error, storedEpoch } of results.acknowledged) {
    const key = partitionKey(topicId, index);
    merged.set(key, {
      topicId,
      index,
      error,
      storedEpoch,
      fetched: merged.get(key)?.fetched ?? new Fetched(),
    });
  }
  const responses = Array.from(merged.values(), ({ topicId, index, fetched, error, storedEpoch = 0 }) => ({
    topicId,
    index,
    errorCode: fetched.error.errorCode,
    errorMessage: fetched.error.errorMessage,
    acknowledgeErrorCode: error.errorCode,
    acknowledgeErrorMessage: error.errorMessage,
    storedEpoch,
    records: fetched,
    acquiredRecords: fetched.acquired,
    deletedRecords: fetched.deletedRecords,
  }));
  const { isSluiceWorker: knowsSluiceWorkers, followsLocks: handsLocksOver } = asked.request;
  return { ...sessionResponse(broker, responses, asked), knowsSluiceWorkers, handsLocksOver };
}
