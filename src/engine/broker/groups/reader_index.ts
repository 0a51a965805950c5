/**
 * Remembers the last Fetch of each consumer connection. A Fetch names no group, so a member's connections are found by
 * its client id and host. This shows whether a member that commits nothing has received records.
 */

import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { clientKey } from "../../server/connection/connection_activity.ts";
import type { ConnectionInfo } from "../../server/handlers.ts";
import type { Fetch } from "../fetch/plan.ts";
import type { FetchedPartition } from "../fetch/session.ts";

/** A killed member is removed long after its connection has closed, so the last closed connections are kept. */
const MAX_CLOSED = 1_000;
const MAX_TOPICS_OF_CLOSED = 20;
const MAX_POSITIONS = 20;
/** A client id with more connections belongs to too many processes to tell anything about one member. */
const MAX_CONNECTIONS_PER_CLIENT = 64;

export interface MemberClient {
  readonly clientId: string;
  readonly clientHost: string;
}

/** The times are monotonic; -Infinity means never. */
interface Reader {
  last: Pick<Fetch, "session" | "partitions" | "request">;
  requestMs: number;
  firstRecordsMs: number;
  lastRecordsMs: number;
}

export interface FetchPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

interface PastReader extends Pick<Reader, "requestMs" | "lastRecordsMs"> {
  readonly topics: readonly string[];
  /** The positions of its last Fetch, if that returned records. Those with records to read come first. */
  readonly lastFetch: readonly FetchPosition[];
  /** Whether the lists of a closed connection were cut. */
  readonly hasMoreTopics?: boolean;
  readonly hasMorePositions?: boolean;
}

export class ReaderIndex {
  readonly #clock: Clock;
  readonly #byConnection = new Map<ConnectionInfo, Reader>();
  readonly #byClient = new Map<string, Set<Reader>>();
  /** The last closed connection of each client, oldest first. */
  readonly #closed = new BoundedMap<string, PastReader>(MAX_CLOSED);
  /** The time of the newest request among the connections that were evicted from `#closed`. */
  #forgottenMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onRequest(fetch: Fetch): void {
    const reader = this.#byConnection.get(fetch.context.connection) ?? this.#add(fetch);
    // The request that closes a session names no partitions.
    if (fetch.partitions.length > 0) reader.last = fetch;
    reader.requestMs = fetch.context.receivedMs;
  }

  /** Called for a response that has records. */
  onRecords(connection: ConnectionInfo): void {
    const reader = this.#byConnection.get(connection);
    if (reader === undefined) return;
    reader.lastRecordsMs = this.#clock.monotonicMs();
    if (reader.firstRecordsMs === -Infinity) reader.firstRecordsMs = reader.lastRecordsMs;
  }

  /** Describes a client's open connections, with the partitions of accepted topics. Null if it has too many. */
  describe(client: MemberClient, accepts: (topic: string) => boolean) {
    const nowMs = this.#clock.monotonicMs();
    const ageOf = (timeMs: number) => timeMs === -Infinity ? -1 : Math.round(nowMs - timeMs);
    return this.#openOf(client)?.map((reader) => ({
      clientId: client.clientId,
      requestAgeMs: ageOf(reader.requestMs),
      firstRecordsAgeMs: ageOf(reader.firstRecordsMs),
      lastRecordsAgeMs: ageOf(reader.lastRecordsMs),
      minBytes: reader.last.request.minBytes,
      maxWaitMs: reader.last.request.maxWaitMs,
      partitions: partitionsOf(reader).filter(({ topic }) => accepts(topic)).map(positionOf),
    })).filter(({ partitions }) => partitions.length > 0) ?? null;
  }

  /**
   * Returns null unless a client has received records since `sinceMs`, on each connection that has fetched one of
   * `topics`. `lastFetch` has the positions at which it received records and then fetched no more. Returns "unknown"
   * if a limit of this index hides the result.
   */
  receivedBy(
    client: MemberClient,
    { topics, sinceMs }: { topics: readonly string[]; sinceMs: number },
  ): { readonly lastFetch: FetchPosition[]; readonly isCut: boolean } | "unknown" | null {
    const open = this.#openOf(client);
    if (open === null) return "unknown";
    const wanted = new Set(topics);
    const closed = this.#closed.get(keyOf(client));
    const recent = [...open.map(pastOf), closed ?? []].flat().filter((one) => one.requestMs >= sinceMs);
    const readers = recent.filter((one) => one.topics.some((topic) => wanted.has(topic)));
    if (readers.length === 0) {
      const mayBeForgotten = closed === undefined && this.#forgottenMs >= sinceMs;
      return mayBeForgotten || recent.some((one) => one.hasMoreTopics) ? "unknown" : null;
    }
    if (readers.some((one) => one.lastRecordsMs < sinceMs)) return null;
    const lastFetch = readers.flatMap((one) => one.lastFetch).filter(({ topic }) => wanted.has(topic));
    return {
      lastFetch: lastFetch.slice(0, MAX_POSITIONS),
      isCut: lastFetch.length > MAX_POSITIONS || readers.some((one) => one.hasMorePositions),
    };
  }

  #openOf(client: MemberClient): Reader[] | null {
    const readers = this.#byClient.get(keyOf(client)) ?? new Set();
    return readers.size > MAX_CONNECTIONS_PER_CLIENT ? null : [...readers];
  }

  #add(fetch: Fetch): Reader {
    const { clientId, connection } = fetch.context;
    const key = keyOf({ clientId: clientId ?? "", clientHost: connection.remote.host });
    const reader = {
      last: fetch,
      requestMs: -Infinity,
      firstRecordsMs: -Infinity,
      lastRecordsMs: -Infinity,
    };
    const readers = this.#byClient.get(key) ?? new Set();
    this.#byClient.set(key, readers.add(reader));
    this.#byConnection.set(connection, reader);
    connection.onClose(() => {
      this.#byConnection.delete(connection);
      readers.delete(reader);
      if (readers.size === 0) this.#byClient.delete(key);
      this.#keepClosed(key, pastOf(reader));
    });
    return reader;
  }

  #keepClosed(key: string, { topics, lastFetch, ...times }: PastReader): void {
    if (this.#closed.size === MAX_CLOSED && !this.#closed.has(key)) {
      const [evicted] = this.#closed.values();
      this.#forgottenMs = Math.max(this.#forgottenMs, evicted!.requestMs);
    }
    this.#closed.set(key, {
      ...times,
      topics: topics.slice(0, MAX_TOPICS_OF_CLOSED),
      lastFetch: lastFetch.slice(0, MAX_POSITIONS),
      hasMoreTopics: topics.length > MAX_TOPICS_OF_CLOSED,
      hasMorePositions: lastFetch.length > MAX_POSITIONS,
    });
  }
}

function keyOf({ clientId, clientHost }: MemberClient): string {
  return clientKey(clientHost.replace(/^\//, ""), clientId);
}

function partitionsOf({ last }: Reader): readonly FetchedPartition[] {
  return last.session?.partitions() ?? last.partitions;
}

function positionOf({ topic, index, fetchOffset }: FetchedPartition): FetchPosition {
  return { topic, partition: index, offset: Number(fetchOffset) };
}

function pastOf(reader: Reader): PastReader {
  const { requestMs, lastRecordsMs } = reader;
  const all = partitionsOf(reader);
  const hasRecords = (one: FetchedPartition) => one.fetchOffset < one.toldHighWatermark;
  const partitions = [...all.filter(hasRecords), ...all.filter((one) => !hasRecords(one))];
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const lastFetch = lastRecordsMs >= requestMs ? partitions.map(positionOf) : [];
  return { topics, requestMs, lastRecordsMs, lastFetch };
}
