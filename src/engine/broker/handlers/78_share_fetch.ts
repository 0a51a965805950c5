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

import { Later, type Receiver } from "../../../common/core/work/later.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import {
  shareFetch,
  type ShareFetchRequest,
  type ShareFetchResponse,
} from "../../../common/protocol/messages/78_share_fetch.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { COPIED_BYTES } from "../fetch/readers.ts";
import { NO_ERROR } from "../shares/led_share.ts";
import {
  type AcknowledgeResult,
  type Acknowledging,
  CLOSE_EPOCH,
  OPEN_EPOCH,
  partitionKey,
  type SessionPartition,
} from "../shares/sessions.ts";
import {
  Fetched,
  type FetchingRequest,
  type FetchLimits,
  NOTHING_FETCHED,
  ShareFetch,
  type Source,
} from "../shares/share_fetch.ts";
import {
  acknowledge,
  checkMember,
  checkPlace,
  confirm,
  failure,
  hasAcknowledgements,
  type InSession,
  NO_LEADER,
  type RequestedPartition,
  sessionResponse,
  SHARE_PERMISSIONS,
} from "../shares/share_requests.ts";
import { brokerApi } from "./declaration.ts";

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

const NONE: readonly never[] = [];

export const shareFetchApi = brokerApi(shareFetch, {
  permissions: SHARE_PERMISSIONS,
  serve: (broker) => (request, context) => {
    const { sessions } = broker.shares;
    const refusal = checkMember(broker, request, context) ?? checkRequest(request);
    if (refusal !== null) return refused(refusal);
    const { groupId, memberId, shareSessionEpoch: epoch } = request;
    const session = epoch === OPEN_EPOCH
      ? sessions.open(groupId!, memberId!, context.connection)
      : sessions.advance(groupId!, memberId!, epoch);
    // Delays the error response when the session limit is reached, because the client would otherwise retry
    // immediately.
    if (session === ErrorCode.SHARE_SESSION_LIMIT_REACHED) return refuseLater(broker, request, context);
    if (typeof session === "number") return refused(failure(session));
    session.followsLocks = request.followsLocks;
    const asked = { request, context, session };
    if (!updateSession(broker, asked)) {
      sessions.close(session);
      const message = `a share session may name at most ${MAX_UNKNOWN_PARTITIONS} unknown partitions`;
      return refused(failure(ErrorCode.INVALID_REQUEST, message));
    }
    return new RunningRequest(broker, asked);
  },
});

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

/** Refuses a new session after the request's maximum wait time, or when its connection closes. */
function refuseLater(
  { platform }: BrokerContext,
  request: ShareFetchRequest,
  context: RequestContext,
): Promise<ShareFetchResponse> {
  const response = refused(failure(ErrorCode.SHARE_SESSION_LIMIT_REACHED));
  return new Promise((resolve) => {
    const timer = platform.timers.after(waitMsOf(request), () => (unwatch(), resolve(response)));
    const unwatch = context.connection.onClose(() => (timer.cancel(), resolve(response)));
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
      if (!partitions.has(key)) partitions.set(key, { key, topicId, index, isOwed: true });
    }
  }
  const hasGrown = partitions.size > before;
  for (const { topicId, partitions: forgotten } of request.forgottenTopicsData) {
    for (const index of forgotten) partitions.delete(partitionKey(topicId, index));
  }
  return !hasGrown || countUnknown(metadata, partitions.values()) <= MAX_UNKNOWN_PARTITIONS;
}

function countUnknown(metadata: BrokerContext["metadata"], partitions: Iterable<RequestedPartition>): number {
  return [...partitions].filter(({ topicId, index }) => !metadata.topicById(topicId)?.partitions[index])
    .length;
}

/** A request of an open session. It acknowledges, waits for records, and then confirms the acknowledgements. */
class RunningRequest extends Later<ShareFetchResponse> implements Receiver<void>, FetchingRequest {
  readonly sources: Source[] = [];
  readonly #broker: BrokerContext;
  readonly #asked: Asked;
  readonly #acknowledging: readonly Acknowledging[];
  readonly #entries: Entry[] = [];
  #fetch: ShareFetch | null = null;
  #bytes = 0;

  constructor(broker: BrokerContext, asked: Asked) {
    super();
    const { request } = asked;
    this.#broker = broker;
    this.#asked = asked;
    this.#acknowledging = hasAcknowledgements(request) ? acknowledge(broker, request, asked) : NONE;
    if (request.shareSessionEpoch !== CLOSE_EPOCH && !request.isRenewAck) this.#startFetch();
    if (this.#fetch === null) this.#confirm();
  }

  #startFetch(): void {
    const broker = this.#broker;
    const { context, session } = this.#asked;
    const limits = limitsOf(broker, this.#asked);
    for (const partition of session.partitions.values()) {
      const found = checkPlace(broker, partition, context) ||
        broker.replicas.leaderById(partition.topicId, partition.index);
      if (typeof found === "number") this.#add(partition, new Fetched(failure(found)), 0);
      else if (found.settings.writeMode.isIncomplete) {
        this.#add(partition, new Fetched(failure(ErrorCode.NOT_LEADER_OR_FOLLOWER)), 0);
      } else if (limits.maxRecords > 0 && limits.maxBytes > 0) {
        this.sources.push({ partition, share: session.group.use(found), fetched: null });
      }
    }
    if (this.sources.length === 0) return;
    session.fetch?.finish();
    const fetch = new ShareFetch(broker, this, limits);
    this.#fetch = session.fetch = context.wait = fetch;
    if (context.connection.hasEnded === true) fetch.finish();
    fetch.deliverTo(this);
  }

  mayRead(topic: string): boolean {
    const { access } = this.#broker;
    const { context, session } = this.#asked;
    return access.allows(context, GroupPermission.READ, session.group.groupId) &&
      access.allows(context, TopicPermission.READ, topic);
  }

  /** Called when the fetch has ended. */
  onValue(): void {
    try {
      this.#takeFetched();
      this.#confirm();
    } catch (error) {
      this.fail(error);
    }
  }

  onError(error: unknown): void {
    this.fail(error);
  }

  #takeFetched(): void {
    const { request, context, session } = this.#asked;
    for (const { partition, share, fetched } of this.sources) {
      if (fetched === null) continue;
      const deletedRecords = request.isSluiceWorker ? share.untoldDeleted : 0;
      share.untoldDeleted -= deletedRecords;
      this.#add(partition, fetched, deletedRecords);
      // A partition that has given records comes last in the next request, so that it cannot starve the others.
      const { key } = partition;
      if (fetched.byteLength > 0 && session.partitions.delete(key)) session.partitions.set(key, partition);
    }
    if (session.fetch === this.#fetch) session.fetch = null;
    context.connection.unsent?.reserve(context, this.#bytes);
  }

  /**
   * A partition is in the response if it has records, an error or a count of deleted records. It is also included if it
   * is new in the session, or if its previous result was an error.
   */
  #add(partition: SessionPartition, fetched: Fetched, deletedRecords: number): void {
    const isFailed = fetched.error !== NO_ERROR;
    if (isFailed || fetched.byteLength > 0 || deletedRecords > 0 || partition.isOwed) {
      this.#entries.push(entryOf(partition, fetched, deletedRecords));
    }
    partition.isOwed = isFailed;
    this.#bytes += fetched.byteLength;
  }

  #confirm(): void {
    if (this.#acknowledging.length + this.#asked.session.postponed.length === 0) this.#respond();
    else void this.#respondWhenConfirmed();
  }

  async #respondWhenConfirmed(): Promise<void> {
    const { request, session } = this.#asked;
    try {
      const results = await confirm(session, this.#acknowledging, {
        mayPostpone: request.isSluiceWorker && this.#bytes > 0,
        nowMs: this.#broker.platform.clock.monotonicMs(),
        epoch: request.wantsStoredEpoch ? request.shareSessionEpoch : undefined,
      });
      addAcknowledged(this.#entries, results);
      this.#respond();
    } catch (error) {
      this.fail(error);
    }
  }

  #respond(): void {
    const { request, session } = this.#asked;
    if (request.shareSessionEpoch === CLOSE_EPOCH) this.#broker.shares.sessions.close(session);
    this.complete({
      ...sessionResponse(this.#broker, this.#entries, this.#asked),
      knowsSluiceWorkers: request.isSluiceWorker,
      handsLocksOver: request.followsLocks,
    });
  }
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

/** A partition in the response. */
type Entry = ReturnType<typeof entryOf>;

/**
 * `deletedRecords` is the number of unfinished records that retention or compaction has deleted since a worker was last
 * told.
 */
function entryOf({ topicId, index }: RequestedPartition, fetched: Fetched, deletedRecords: number) {
  return {
    topicId,
    partitionIndex: index,
    errorCode: fetched.error.errorCode,
    errorMessage: fetched.error.errorMessage,
    acknowledgeErrorCode: NO_ERROR.errorCode,
    acknowledgeErrorMessage: NO_ERROR.errorMessage,
    currentLeader: NO_LEADER,
    storedEpoch: 0,
    records: fetched,
    acquiredRecords: fetched.acquired,
    deletedRecords,
  };
}

/** Writes the results of acknowledgements into the entries of their partitions, and adds the missing entries. */
function addAcknowledged(entries: Entry[], results: readonly AcknowledgeResult[]): void {
  const fetched = new Map(entries.map((entry) => [partitionKey(entry.topicId, entry.partitionIndex), entry]));
  for (const result of results) {
    const found = fetched.get(partitionKey(result.topicId, result.index));
    const entry = found ?? entryOf(result, NOTHING_FETCHED, 0);
    if (found === undefined) entries.push(entry);
    entry.acknowledgeErrorCode = result.error.errorCode;
    entry.acknowledgeErrorMessage = result.error.errorMessage;
    entry.storedEpoch = result.storedEpoch ?? 0;
  }
}
