/**
 * The step through which every operation changes the offsets of a group: reset, import, clone, undelete, and the
 * deletion of offsets or of the group. It states the effects of the change, and refuses a change that
 * - has no effect, because the group has members,
 * - makes an application with stores count records twice, or
 * - moves or deletes the position of a queue's redrives.
 */

import { groupPermissions } from "../../../client/admin/access/permissions.ts";
import { askAboutJobs } from "../../../client/admin/jobs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import {
  DEAD,
  GroupAdmin,
  type GroupDescription,
  type GroupMember,
} from "../../../client/group/group_admin.ts";
import type { CommittedOffset, OffsetToCommit } from "../../../client/group/group_offsets.ts";
import { type BoundsAt, boundsOf } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { applicationTopic } from "../../../common/core/topic_names.ts";
import { FETCHES, mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { type Change, NO_CHANGE } from "../change.ts";
import { effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { type Attempt, batch, errorOf, type Step, step } from "../plan.ts";
import { boolean, withDefault } from "../schema.ts";
import { nextTimestamp } from "./next_timestamp.ts";
import { deletionEffects, moveOutcome } from "./offset_effects.ts";
import { positionState, queueOf, redriveGroupOf } from "./redrive_position.ts";

/** A group before the change. */
export interface GroupState {
  readonly description: GroupDescription;
  readonly committed: readonly CommittedOffset[];
}

export async function readGroup(cluster: Cluster, group: string): Promise<GroupState> {
  const admin = new GroupAdmin(cluster, group);
  const description = await admin.describe();
  const committed = description.state === DEAD ? [] : await admin.committed(description.protocolType);
  return { description, committed };
}

/** The input field that turns the guard of applications with stores off. */
export const force = withDefault(
  boolean({ description: "Continue even if a stream application with stores would count records twice." }),
  false,
);

interface Commit {
  readonly action: "commit";
  /** Of several offsets for one partition, the last one counts. */
  readonly offsets: readonly OffsetToCommit[];
  /** The protocol type of the offsets. */
  readonly type: string | undefined;
  /** Whether the offsets were saved from this group, so that they fit the state that depends on them. */
  readonly isRestore?: boolean;
  /** Returns what is odd about an offset. */
  readonly warningOf?: (offset: OffsetToCommit) => string | undefined;
  readonly maxMetadataLength?: number | undefined;
}

export type OffsetChange =
  & (
    | Commit
    | {
      readonly action: "delete offsets";
      readonly topic: string;
      readonly places: readonly TopicPartition[];
    }
    | { readonly action: "delete group"; readonly deletesStores?: boolean }
  )
  & {
    readonly force?: boolean;
    /** The bounds of the partitions, if the caller has them. They must be newer than the group's state. */
    readonly boundsAt?: BoundsAt;
  };

/** What the parts of the step know. */
interface Context extends GroupState {
  readonly cluster: Cluster;
  readonly group: string;
  readonly admin: GroupAdmin;
  readonly committedAt: (place: TopicPartition) => CommittedOffset | undefined;
  readonly boundsAt: BoundsAt;
}

/** Plans a change of a group's offsets. Returns no step if it names no partition. */
export async function offsetSteps(
  cluster: Cluster,
  state: GroupState,
  change: OffsetChange,
): Promise<Step[]> {
  const { description: { groupId: group }, committed } = state;
  const places = change.action === "commit"
    ? change.offsets
    : change.action === "delete offsets"
    ? change.places
    : committed;
  const byPartition = new Map(committed.map((one) => [keyOf(one), one]));
  const context: Context = {
    ...state,
    cluster,
    group,
    admin: new GroupAdmin(cluster, group),
    committedAt: (place) => byPartition.get(keyOf(place)),
    boundsAt: change.boundsAt ?? await boundsOf(cluster, places),
  };
  const steps = change.action === "commit"
    ? await commitSteps(context, change)
    : change.action === "delete offsets"
    ? offsetDeletionSteps(context, change)
    : [await groupDeletionStep(context)];
  const ofPosition = await positionRefusal(context, change);
  if (ofPosition !== null) return steps.map((one) => refused(one, ofPosition));
  const ofStores = mayReadAgain(context, change) ? await storesRefusal(context) : null;
  if (ofStores === null) return steps;
  return steps.map((one) => change.force ? withDoubleCounting(one) : refused(one, ofStores));
}

// The guards.

/**
 * Makes a step fail, after its own check has named any more basic obstacle. Unless the step is independent, no other
 * step of its plan runs either.
 */
function refused(refusedStep: Step, refusal: Error): Step {
  const refuse = async (): Promise<never> => {
    await refusedStep.check?.();
    throw refusal;
  };
  return { ...refusedStep, run: refuse, check: refuse, isCheckedFirst: !refusedStep.isIndependent };
}

/** Only a redrive moves the position. A restore may bring it back where none is stored. */
async function positionRefusal(context: Context, change: OffsetChange): Promise<Error | null> {
  const keepsStored = (one: OffsetToCommit) => {
    const stored = context.committedAt(one);
    return stored === undefined || (stored.offset === one.offset && stored.metadata === one.metadata);
  };
  if (change.action === "commit" && change.isRestore && change.offsets.every(keepsStored)) return null;
  const queue = await queueOf(context.cluster, context.description);
  return queue === null ? null : new OperationError(
    "conflict",
    `cannot change "${context.group}": it is no group, but the position of the redrives of queue "${queue}"; ` +
      `"sluice group redrive ${queue} --from" moves it, and it is deleted with the queue`,
  );
}

/** Whether the group may read records again that it has processed. */
function mayReadAgain({ committed, committedAt, boundsAt }: Context, change: OffsetChange): boolean {
  if (change.action === "delete group") {
    return !change.deletesStores && committed.some(({ offset }) => offset > 0);
  }
  if (change.action === "delete offsets") {
    return change.places.some((one) => (committedAt(one)?.offset ?? 0) > 0);
  }
  // Stores can outlive their group. Nothing then tells how far the application had read.
  const isUnknown = committed.length === 0 && !change.isRestore;
  return change.offsets.some((one) =>
    one.offset < (isUnknown ? boundsAt(one)?.end ?? Infinity : committedAt(one)?.offset ?? 0)
  );
}

/** Refuses if the group is a stream application, of Sluice or Kafka Streams, and one of its changelog topics exists. */
async function storesRefusal({ cluster, group, description }: Context): Promise<Error | null> {
  const { internalTopics, protocolType } = description;
  if (protocolType === SHARE_PROTOCOL) return null;
  const existing = async (wanted: readonly string[] | null) =>
    (await cluster.refresh(wanted, { mayBeHidden: true })).topics
      .flatMap(({ name, partitions }) => partitions.length > 0 ? name ?? [] : []);
  const isChangelog = (name: string) => name.startsWith(`${group}-`) && name.endsWith("-changelog");
  const isSluice = internalTopics === undefined && (await existing([applicationTopic(group)])).length > 0;
  const changelogs = isSluice
    ? (await existing(null)).filter(isChangelog)
    : internalTopics
    ? await existing(internalTopics.changelogs)
    : [];
  if (changelogs.length === 0) return null;
  const reset = isSluice
    ? `run "sluice stream reset ${group}"`
    : "delete its internal topics and the state.dir of each instance";
  return new OperationError(
    "conflict",
    `the stores of the application "${group}" would keep their contents, so records that are read again would count ` +
      `twice; to start with empty stores, ${reset}, or else pass --force`,
  );
}

/** Adds the effect that `force` has accepted to the first change of a step that has any effect. */
function withDoubleCounting(forced: Step): Step {
  const first = forced.changes.find(({ effects }) => effects?.length !== 0);
  const marked = (change: Change): Change =>
    change === first
      ? { ...change, effects: [...change.effects ?? [], ...effect("records-counted-twice")] }
      : change;
  const marking = (send: Step["run"]) => async () =>
    (await send()).map((attempt) => ({ ...attempt, change: marked(attempt.change) }));
  return {
    ...forced,
    changes: forced.changes.map(marked),
    run: marking(forced.run),
    check: forced.check && marking(forced.check),
  };
}

const STOP_MEMBERS = 'stop its consumers first, and remove killed ones with "sluice group remove-member"';

/** Formats the members of a group for an error message: "2 members: web (10.0.0.1), web (10.0.0.2)". */
export function membersInWords(members: readonly Pick<GroupMember, "clientId" | "host">[]): string {
  const shown = members.slice(0, 5).map(({ clientId, host }) => `${clientId || "a client"} (${host})`);
  const more = members.length > shown.length ? `, ${members.length - shown.length} more` : "";
  return `${members.length} member${members.length === 1 ? "" : "s"}: ${shown.join(", ")}${more}`;
}

/**
 * Throws if the group is active. A reset would have no effect, because running members continue from their own
 * positions, not from the committed offsets.
 */
export function refuseActive({ groupId, state, members }: GroupDescription): void {
  if (members.length === 0 && (state === "Empty" || state === DEAD)) return;
  throw new BrokerError(
    `cannot reset group "${groupId}"`,
    ErrorCode.NON_EMPTY_GROUP,
    `it is ${state} with ${membersInWords(members)}; ${STOP_MEMBERS}`,
  );
}

/** Throws if the group exists, and cannot have offsets of this `type`. */
function refuseOtherType({ groupId, state, protocolType }: GroupDescription, type: string | undefined): void {
  const isShare = protocolType === SHARE_PROTOCOL;
  if (state === DEAD || isShare === (type === SHARE_PROTOCOL)) return;
  throw new BrokerError(
    `cannot set the offsets of group "${groupId}"`,
    ErrorCode.GROUP_ID_NOT_FOUND,
    isShare
      ? `"${groupId}" is a share group, but the offsets are those of a consumer group`
      : `"${groupId}" is not a share group, but the offsets are those of one`,
  );
}

// Commits offsets.

const HAS_MEMBERS = `the group has active members; ${STOP_MEMBERS}`;
const COMMIT_REFUSALS: Readonly<Record<number, string>> = {
  [ErrorCode.UNKNOWN_MEMBER_ID]: HAS_MEMBERS,
  [ErrorCode.NON_EMPTY_GROUP]: HAS_MEMBERS,
  [ErrorCode.OFFSET_METADATA_TOO_LARGE]: "its metadata is longer than the broker's offset.metadata.max.bytes",
  [ErrorCode.POLICY_VIOLATION]: "it is the position of redrives, which only a redrive moves",
};

async function commitSteps(context: Context, commit: Commit): Promise<Step[]> {
  const { cluster, group, admin, committedAt } = context;
  const { type, warningOf, maxMetadataLength = Infinity } = commit;
  const byPartition = Map.groupBy(commit.offsets, keyOf);
  const given = [...byPartition.values()].map((same) => same.at(-1)!);
  const changes = await mapConcurrently(given, (one) => {
    const { size } = new Set(byPartition.get(keyOf(one))!.map(({ offset }) => offset));
    const warnings = [
      size > 1 ? `the input has ${size} different offsets, and the last one counts` : undefined,
      warningOf?.(one),
    ];
    return commitChange(context, one, { isQueue: type === SHARE_PROTOCOL, warnings });
  }, FETCHES);
  // An offset that stays keeps its metadata, unless the caller names other metadata.
  const offsets = given.map((one) =>
    committedAt(one)?.offset === one.offset
      ? { ...one, metadata: one.metadata ?? committedAt(one)!.metadata }
      : one
  );
  const refusalOf = (one: OffsetToCommit, errorCode: number) =>
    errorOf(`set ${keyOf(one)} of group "${group}"`, {
      errorCode,
      errorMessage: COMMIT_REFUSALS[errorCode] ?? null,
    });
  const run = async () => {
    const responses = await admin.commit(offsets, type);
    // Brokers respond for a group of another type as for a missing one.
    if (responses.every(({ errorCode }) => errorCode === ErrorCode.GROUP_ID_NOT_FOUND)) {
      refuseOtherType(await admin.describe(), type);
    }
    const codes = new Map(responses.map((one) => [keyOf(one), one.errorCode]));
    return offsets.map((one) => refusalOf(one, codes.get(keyOf(one)) ?? ErrorCode.UNKNOWN_SERVER_ERROR));
  };
  const check = async () => {
    const description = await admin.describe();
    refuseOtherType(description, type);
    refuseActive(description);
    await cluster.refresh([...new Set(offsets.map(({ topic }) => topic))]);
    return offsets.map((one) =>
      refusalOf(
        one,
        !cluster.known(one.topic)?.partitions[one.partition]
          ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
          : (one.metadata?.length ?? 0) > maxMetadataLength
          ? ErrorCode.OFFSET_METADATA_TOO_LARGE
          : ErrorCode.NONE,
      )
    );
  };
  return batch(changes, run, {
    check,
    needs: (index) => [[GroupPermission.READ, group], [TopicPermission.READ, offsets[index]!.topic]],
    idInput: [
      type === SHARE_PROTOCOL,
      offsets.map(({ topic, metadata }) => [cluster.known(topic)?.topicId, metadata]),
    ],
  });
}

async function commitChange(
  context: Context,
  wanted: OffsetToCommit,
  { isQueue, warnings }: { readonly isQueue: boolean; readonly warnings: readonly (string | undefined)[] },
): Promise<Change> {
  const { group, committed } = context;
  const before = context.committedAt(wanted);
  const bounds = context.boundsAt(wanted);
  const passesRecords = !await skipsNoRecord(context, wanted);
  const { effects, meaning, skips, warning: ofJobs } = moveOutcome(wanted.offset, {
    before,
    bounds,
    isQueue,
    passesRecords,
    unfinished: isQueue ? await unfinishedJobs(context, wanted) : undefined,
  });
  const warning = [ofJobs, ...warnings, rangeWarning(context, wanted)].filter(Boolean).join("; ");
  const subject = { kind: "offset", name: `${group} ${keyOf(wanted)}`, ...warning !== "" && { warning } };
  if (before === undefined) {
    // A new group has no backlog that it could skip.
    const hasEffects = committed.length > 0 && effects.length > 0;
    const details = [`${wanted.offset}`, ...hasEffects ? [meaning] : []];
    return { action: "create", ...subject, details, ...hasEffects && { effects } };
  }
  const hasNewMetadata = !isQueue && (wanted.metadata ?? before.metadata) !== before.metadata;
  const isSame = meaning === NO_CHANGE && !hasNewMetadata;
  return {
    action: "change",
    ...subject,
    details: [
      `${before.offset} -> ${wanted.offset}`,
      meaning === NO_CHANGE && !isSame ? "new metadata" : meaning,
    ],
    ...(effects.length > 0 || isSame) && { effects },
    ...skips && { risk: "data" },
  };
}

/** The longest move forward that is searched for records, which costs fetches. A longer one is assumed to skip some. */
const MAX_GAP = 100;

/** Whether a move forward passes only markers and aborted records, as it does for a group that has read everything. */
async function skipsNoRecord({ cluster, committedAt, boundsAt }: Context, wanted: OffsetToCommit) {
  const [before, bounds] = [committedAt(wanted), boundsAt(wanted)];
  if (before === undefined || bounds === undefined) return false;
  const offset = Math.max(bounds.start, Number(before.offset));
  const endOffset = Number(wanted.offset);
  if (endOffset <= offset || endOffset > Math.min(bounds.end, offset + MAX_GAP)) return false;
  return (await nextTimestamp(cluster, wanted, { offset, endOffset })).timestamp === Infinity;
}

/** The longest backlog of a queue whose jobs are listed. The effects on a longer one are upper bounds from its lag. */
const MAX_LISTED_JOBS = 1_000;

/**
 * Lists the offsets of the unfinished jobs, if the target is among them and some jobs there are finished. Returns undefined
 * if the lag says enough, or if the list would be incomplete.
 */
async function unfinishedJobs({ cluster, group, committedAt, boundsAt }: Context, wanted: OffsetToCommit) {
  const { offset: start = Infinity, lag = Infinity } = committedAt(wanted) ?? {};
  const { end = -Infinity } = boundsAt(wanted) ?? {};
  const isAmong = start < wanted.offset && wanted.offset < end && lag < end - Number(start);
  if (!isAmong || lag > MAX_LISTED_JOBS) return undefined;
  const question = { groupId: group, action: "list", offset: 0, states: [], maxJobs: MAX_LISTED_JOBS + 1 };
  const response = await askAboutJobs(cluster, wanted, question).catch((error) => {
    // Apache Kafka cannot list jobs, and a user may lack the permission. The bounds from the lag hold anyway.
    if (error instanceof BrokerError) return null;
    throw error;
  });
  if (response === null || response.nextOffset >= 0 || response.hiddenOffsets > 0) return undefined;
  return response.jobs.map(({ offset }) => offset);
}

/** Warns of an offset outside its partition, which brokers store like any other. */
function rangeWarning({ cluster, boundsAt }: Context, one: OffsetToCommit): string | undefined {
  // The commit itself fails for a missing partition.
  if (cluster.known(one.topic)?.partitions[one.partition] === undefined) return undefined;
  const bounds = boundsAt(one);
  if (bounds === undefined) {
    return `${one.offset} is not checked, because the start or end of the partition is unknown`;
  }
  if (one.offset > bounds.end) {
    return `${one.offset} is beyond the partition's end, ${bounds.end}; consumers may skip records or read them again`;
  }
  return one.offset < bounds.start
    ? `${one.offset} is before the partition's start, ${bounds.start}; the records between them are deleted`
    : undefined;
}

// Deletes offsets and groups.

function effectsOfDeleting(context: Context, offsets: readonly CommittedOffset[]): Pick<Change, "effects"> {
  const isQueue = context.description.protocolType === SHARE_PROTOCOL;
  const effects = deletionEffects(offsets, { boundsAt: context.boundsAt, isQueue });
  return effects.length > 0 ? { effects } : {};
}

/** Throws if a member reads the topic. */
function offsetDeletionSteps(
  context: Context,
  { topic, places }: { readonly topic: string; readonly places: readonly TopicPartition[] },
): Step[] {
  const { group, admin, description: { protocolType, members } } = context;
  const action = `delete the offsets of topic "${topic}" in group "${group}"`;
  const readers = members.filter(({ assigned }) => protocolType === SHARE_PROTOCOL || assigned?.has(topic));
  if (readers.length > 0) {
    throw new BrokerError(
      `cannot ${action}`,
      ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
      `it has ${membersInWords(readers)}; ${STOP_MEMBERS}`,
    );
  }
  const changes = places.map((place): Change => {
    const before = context.committedAt(place);
    return {
      action: "delete",
      kind: "offset",
      name: `${group} ${keyOf(place)}`,
      details: [`${before?.offset ?? "none"}`],
      risk: "data",
      ...effectsOfDeleting(context, before ? [before] : []),
    };
  });
  const run = async () =>
    (await admin.deleteOffsets(places, protocolType)).map((one) => errorOf(action, one));
  return batch(changes, run, {
    needs: () => [[GroupPermission.DELETE, group], [TopicPermission.READ, topic]],
  });
}

/** The change that deletes a group, without its effects. */
export function groupDeletion(group: string): Change {
  return { action: "delete", kind: "group", name: group, details: ["with all its offsets"], risk: "data" };
}

async function groupDeletionStep(context: Context): Promise<Step> {
  const { group, admin, committed } = context;
  const action = `cannot delete group "${group}"`;
  const refuseMembers = ({ members }: GroupDescription) =>
    new BrokerError(action, ErrorCode.NON_EMPTY_GROUP, `it has ${membersInWords(members)}; ${STOP_MEMBERS}`);
  const run = async () => {
    const outcome = await admin.delete();
    if (outcome.errorCode === ErrorCode.NON_EMPTY_GROUP) throw refuseMembers(await admin.describe());
    mustSucceed(action, outcome);
  };
  const check = async () => {
    const description = await admin.describe();
    if (description.members.length > 0) throw refuseMembers(description);
    if (description.state === DEAD) throw new BrokerError(action, ErrorCode.GROUP_ID_NOT_FOUND);
  };
  const deletion: Step = {
    ...step({ ...groupDeletion(group), ...effectsOfDeleting(context, committed) }, run, check),
    needs: () => [[GroupPermission.DELETE, group]],
    // A group has no id of its own, so its offsets tell it from a later one of the same name.
    idInput: committed.map((one) => `${keyOf(one)}@${one.offset}`).sort(),
    isIndependent: true,
  };
  return context.description.protocolType === SHARE_PROTOCOL
    ? await withPosition(context, deletion)
    : deletion;
}

/** Makes the deletion of a queue also delete the position of its redrives, once the queue is gone. */
async function withPosition({ cluster, group }: Context, deletion: Step): Promise<Step> {
  const position = redriveGroupOf(group);
  const state = await positionState(cluster, group);
  if (state === "none") return deletion;
  if (state === "hidden" || (await groupPermissions(cluster, position))(AclOperation.DELETE) === false) {
    return {
      ...deletion,
      caveat: `any position of its redrives stays: this user lacks DELETE on group "${position}"`,
    };
  }
  const change: Change = {
    action: "delete",
    kind: "redrive position",
    name: group,
    details: [],
    effects: effect("jobs-dead-again"),
  };
  const remove = async (): Promise<Attempt> => {
    const outcome = await new GroupAdmin(cluster, position).delete();
    const isGone = outcome.errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
    const action = `delete the position of the redrives of "${group}", which remains as group "${position}"`;
    return { change, error: isGone ? null : errorOf(action, outcome) };
  };
  return {
    ...deletion,
    changes: [...deletion.changes, change],
    run: async () => [...await deletion.run(), await remove()],
    check: async () => [...await deletion.check!(), { change, error: null }],
  };
}
