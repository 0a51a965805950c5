/** Logs the events of a broker's groups, and keeps the most recent ones in memory. */

import type { ActivityEvent } from "../../coordinator/group/activity/events.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { EventLog, truncated } from "../../../common/core/event_log.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import type { WarningLimiterParts } from "../../../common/core/warning_limiter.ts";
import { errorInfo } from "../../../common/protocol/error_codes.ts";
import {
  type ActivityKind,
  type GroupActivity,
  MAX_EVENTS_PER_KIND,
} from "../../../common/protocol/own/group_activity.ts";
import type { FetchPosition, ReaderIndex } from "./reader_index.ts";

/** A refused request can name any group, so the events of groups that do not exist are limited. */
const MAX_ABSENT_GROUPS = 1_000;
/** An event adds at most one group, so checking two keeps the absent ones from accumulating. */
const CHECKS_PER_EVENT = 2;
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

const UNCHECKED = "not checked for uncommitted records: too many connections or topics";

interface HistorySources {
  readonly readers: Pick<ReaderIndex, "receivedBy">;
  /** Whether the group exists, and this broker coordinates it. */
  readonly hasGroup: (groupId: string) => boolean;
}

type KeptEvent = Omit<GroupActivity["events"][number], "ageMs"> & { readonly atMs: number };

export class GroupHistory {
  readonly #clock: WarningLimiterParts["clock"];
  readonly #sources: HistorySources;
  readonly #changes: EventLog;
  readonly #refusals: EventLog;
  /** In the order in which the groups are checked for existence. */
  readonly #events = new Map<string, KeptEvent[]>();
  readonly #ofAbsentGroups = new BoundedMap<string, KeptEvent[]>(MAX_ABSENT_GROUPS);

  constructor(parts: WarningLimiterParts, sources: HistorySources) {
    this.#sources = sources;
    this.#clock = parts.clock;
    this.#changes = new EventLog(parts);
    this.#refusals = new EventLog(parts, { linesPerSubject: 1 });
  }

  add(event: ActivityEvent): void {
    const { groupId, member, uncommitted } = event;
    const received = member && uncommitted && this.#sources.readers.receivedBy(member, uncommitted);
    if (received === "unknown") {
      return this.#record({ ...event, reason: `${event.reason} (${UNCHECKED})`.trim() }, []);
    }
    this.#record(event, []);
    if (!received) return;
    const { lastFetch, isCut } = received;
    const positions = lastFetch.map(({ topic, partition, offset }) =>
      `${topic}-${partition} at offset ${offset}`
    );
    const details = { lastFetch: firstOf(positions, MAX_LOGGED_POSITIONS) || undefined };
    const reason = NEVER_COMMITTED + (isCut ? "; only a part of its last fetch is known" : "");
    this.#record({ kind: "never-committed", groupId, member, reason, details }, lastFetch);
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
    if (kind === "deleted") {
      this.#events.delete(groupId);
      this.#ofAbsentGroups.delete(groupId);
      return;
    }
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
    return this.#eventsOf(groupId).map(({ atMs, ...event }) => ({
      ...event,
      ageMs: Math.round(nowMs - atMs),
    }));
  }

  #keep(groupId: string, event: KeptEvent): void {
    // The event of a finished rebalance has the same reason as that of its start, and replaces it.
    const events = this.#eventsOf(groupId).filter(({ kind }) =>
      event.kind !== "rebalanced" || kind !== "rebalancing"
    );
    const ofKind = events.filter(({ kind }) => kind === event.kind);
    if (ofKind.length === MAX_EVENTS_PER_KIND) events.splice(events.indexOf(ofKind[0]!), 1);
    this.#events.set(groupId, [...events, event]);
    this.#ofAbsentGroups.delete(groupId);
    this.#checkNextGroups();
  }

  #eventsOf(groupId: string): KeptEvent[] {
    return this.#events.get(groupId) ?? this.#ofAbsentGroups.get(groupId) ?? [];
  }

  /** A group can also disappear without an event, as when it moves to another coordinator. */
  #checkNextGroups(): void {
    for (let checks = 0; checks < CHECKS_PER_EVENT && this.#events.size > 0; checks++) {
      const [groupId, events] = this.#events.entries().next().value!;
      this.#events.delete(groupId);
      (this.#sources.hasGroup(groupId) ? this.#events : this.#ofAbsentGroups).set(groupId, events);
    }
  }
}
