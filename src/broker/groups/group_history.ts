/** Logs the events of a broker's groups, and keeps the most recent ones in memory. */

import type { ActivityEvent } from "../../coordinator/group/activity/types.ts";
import { BoundedMap } from "../../core/collections/bounded_map.ts";
import { EventLog, truncated } from "../../core/event_log.ts";
import { firstOf } from "../../core/text/amounts.ts";
import type { WarningLimiterParts } from "../../core/warning_limiter.ts";
import { errorInfo } from "../../protocol/error_codes.ts";
import type { ActivityKind, GroupActivity } from "../../protocol/own/group_activity.ts";
import type { FetchPosition, ReaderIndex } from "./reader_index.ts";

/** Beyond this number, the group whose last event is the oldest is forgotten. */
const MAX_GROUPS = 1_000;
/** Each kind has its own limit, so that a series of refusals does not displace the rebalance that explains them. */
const MAX_EVENTS_PER_KIND = 5;
const MAX_LOGGED_POSITIONS = 5;

const MESSAGES: Readonly<Record<ActivityKind, string>> = {
  "joined": "a member joined a group",
  "resubscribed": "a member changed its subscription",
  "left": "a member left a group",
  "removed": "removed a member from a group",
  "rebalancing": "a group began to rebalance",
  "rebalanced": "a group finished its rebalance",
  "join-refused": "refused to let a client join a group",
  "commit-refused": "refused an offset commit",
  "never-committed": "a member received records, but left without a commit",
  "offsets-rewound": "a client committed an earlier offset",
  "offsets-expired": "committed offsets expired",
  "deleted": "deleted a group",
};

const NEVER_COMMITTED =
  "its records may be read again or skipped; possible causes are a failure before its first commit, or " +
  "enable.auto.commit=false without a commit";

type KeptEvent = Omit<GroupActivity["events"][number], "ageMs"> & { readonly atMs: number };

export class GroupHistory {
  readonly #clock: WarningLimiterParts["clock"];
  readonly #readers: Pick<ReaderIndex, "receivedBy">;
  readonly #changes: EventLog;
  readonly #refusals: EventLog;
  readonly #events = new BoundedMap<string, KeptEvent[]>(MAX_GROUPS);

  constructor(parts: WarningLimiterParts, readers: Pick<ReaderIndex, "receivedBy">) {
    this.#readers = readers;
    this.#clock = parts.clock;
    this.#changes = new EventLog(parts);
    this.#refusals = new EventLog(parts, { linesPerSubject: 1 });
  }

  add(event: ActivityEvent): void {
    this.#record(event, []);
    const { groupId, member, uncommitted } = event;
    const received = member && uncommitted && this.#readers.receivedBy(member, uncommitted);
    if (!received) return;
    const positions = received.lastFetch.map(({ topic, partition, offset }) =>
      `${topic}-${partition} at offset ${offset}`
    );
    const details = { lastFetch: firstOf(positions, MAX_LOGGED_POSITIONS) || undefined };
    this.#record(
      { kind: "never-committed", groupId, member, reason: NEVER_COMMITTED, details },
      received.lastFetch,
    );
  }

  #record(
    { kind, groupId, member, reason, errorCode, durationMs, details }: ActivityEvent,
    lastFetch: FetchPosition[],
  ): void {
    const error = errorCode === undefined ? undefined : errorInfo(errorCode).name;
    const fields = {
      group: groupId,
      member: member?.memberId || undefined,
      clientId: member?.clientId,
      host: member?.clientHost.replace(/^\//, ""),
      ...details,
      error,
      durationMs,
      reason: reason || undefined,
    };
    if (error === undefined) this.#changes.info(MESSAGES[kind], fields, { subject: groupId });
    else this.#refusals.info(MESSAGES[kind], fields, { subject: `${error} ${groupId} ${member?.clientId}` });
    if (kind === "deleted") return void this.#events.delete(groupId);
    this.#keep(groupId, {
      kind,
      atMs: this.#clock.monotonicMs(),
      memberId: member?.memberId ? truncated(member.memberId) : null,
      clientId: member === undefined ? null : truncated(member.clientId),
      reason: truncated(reason).toWellFormed(),
      error: error ?? null,
      durationMs: durationMs ?? -1,
      lastFetch,
    });
  }

  /** The recent events of a group, oldest first. */
  of(groupId: string): GroupActivity["events"] {
    const nowMs = this.#clock.monotonicMs();
    return (this.#events.get(groupId) ?? []).map(({ atMs, ...event }) => ({
      ...event,
      ageMs: Math.round(nowMs - atMs),
    }));
  }

  #keep(groupId: string, event: KeptEvent): void {
    // The event of a finished rebalance has the same reason as that of its start, and replaces it.
    const events = (this.#events.get(groupId) ?? []).filter(({ kind }) =>
      event.kind !== "rebalanced" || kind !== "rebalancing"
    );
    const ofKind = events.filter(({ kind }) => kind === event.kind);
    if (ofKind.length === MAX_EVENTS_PER_KIND) events.splice(events.indexOf(ofKind[0]!), 1);
    this.#events.set(groupId, [...events, event]);
  }
}
