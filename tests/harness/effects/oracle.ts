/** Compares what a plan states with the difference between two observations of its cluster. */

import assert from "node:assert/strict";
import { isSameList } from "../../../src/common/core/collections/lists.ts";
import { type Change, NO_CHANGE } from "../../../src/tools/admin/change.ts";
import type { Effect } from "../../../src/tools/admin/effects.ts";
import type { Observation, Progress } from "./observation.ts";

export type EffectKind = Effect["kind"];

/** The names of the resources that differ. */
export function differences(before: Observation, after: Observation): string[] {
  return [...new Set([...before.resources.keys(), ...after.resources.keys()])]
    .filter((name) => before.resources.get(name)?.value !== after.resources.get(name)?.value).sort();
}

const saysNoChange = ({ effects, details }: Change) => effects?.length === 0 || details.includes(NO_CHANGE);

/** All ways in which an owner of a resource can refer to a change. */
function labelsOf({ action, kind, name }: Change): string[] {
  return [kind, `${kind} ${name.split(" ")[0]}`, `${kind} ${name}`].flatMap((
    one,
  ) => [one, `${action} ${one}`]);
}

/** Checks that only what `changes` name has changed, and that what they create or delete is there or gone. */
export function checkChanges(changes: readonly Change[], before: Observation, after: Observation): void {
  const changed = differences(before, after);
  const covers = (change: Change, name: string) =>
    name === `${change.kind} ${change.name}` ||
    [before, after].some(({ resources }) =>
      resources.get(name)?.owners.some((one) => labelsOf(change).includes(one))
    );
  const acting = changes.filter((one) => !saysNoChange(one));
  const unnamed = changed.filter((name) => !acting.some((one) => covers(one, name)));
  assert.deepEqual(
    unnamed.map((name) =>
      `${name}: ${before.resources.get(name)?.value} -> ${after.resources.get(name)?.value}`
    ),
    [],
    "changed without a change of the plan",
  );
  for (const { action, kind, name } of acting) {
    const [was, is] = [before, after].map(({ resources }) => resources.has(`${kind} ${name}`));
    if (action === "create" && kind !== "offset") assert.ok(!was, `${kind} ${name} existed already`);
    if (action === "delete") assert.ok(!is, `${kind} ${name} is still there`);
  }
}

/** The amounts of effects, by kind, with ` if earliest` or ` if latest` for those that depend on a group's start. */
class Amounts extends Map<string, number> {
  add(kind: EffectKind, amount: number, ifStartsAt?: Effect["ifStartsAt"]): void {
    const name = ifStartsAt === undefined ? kind : `${kind} if ${ifStartsAt}`;
    if (amount > 0) this.set(name, (this.get(name) ?? 0) + amount);
  }
}

const missing = (all: readonly number[], from: readonly number[]) => all.filter((one) => !from.includes(one));

/** The records that a group would get. Without a commit, that is all of them. */
function pendingIn(records: readonly number[], progress: Progress | undefined): number[] {
  return records.filter((at) =>
    progress?.jobs?.some(({ offset }) => offset === at) ?? at >= (progress?.offset ?? 0)
  );
}

function addEffectsOnGroups(
  amounts: Amounts,
  before: Observation,
  after: Observation,
  isCancel: boolean,
): void {
  for (const [group, former] of before.groups) {
    if (group.endsWith(".redrive")) {
      if (!after.groups.has(group)) amounts.add("jobs-dead-again", 1);
      continue;
    }
    const latter = after.groups.get(group) ?? new Map<string, Progress>();
    for (const name of former.size === 0 ? [] : new Set([...former.keys(), ...latter.keys()])) {
      const [was, is] = [former.get(name), latter.get(name)];
      const now = after.partitions.get(name)?.records ?? [];
      const records = before.partitions.get(name)?.records.filter((one) => now.includes(one)) ?? [];
      const isQueue = (was ?? is)!.jobs !== undefined;
      const [pending, next] = [pendingIn(records, was), pendingIn(records, is)];
      const again = missing(next, pending).length;
      amounts.add(isQueue ? "jobs-run-again" : "records-read-again", again, is ? undefined : "earliest");
      if (again > 0 && before.resources.has(`topic ${group}-counts-changelog`)) {
        amounts.set("records-counted-twice", 1);
      }
      const skipped = !isQueue ? "records-skipped" : isCancel ? "jobs-cancelled" : "jobs-skipped";
      if (is === undefined) amounts.add(skipped, pending.length, "latest");
      else amounts.add(skipped, missing(pending, next).length);
      for (const job of is?.jobs ?? []) {
        const old = was?.jobs?.find(({ offset }) => offset === job.offset);
        if (old !== undefined && job.deliveries < old.deliveries) amounts.add("jobs-restarted", 1);
        else if (old?.state === "delayed" && job.state === "ready") amounts.add("jobs-made-due", 1);
      }
    }
  }
}

function addEffectsOnPartitions(amounts: Amounts, before: Observation, after: Observation): void {
  let hasMoves = false;
  amounts.add("records-deleted", before.corruptOffsets - after.corruptOffsets);
  for (const [name, was] of before.partitions) {
    const is = after.partitions.get(name);
    if (is === undefined) continue;
    const hasLostNode = was.replicas.some((id) =>
      before.resources.has(`node ${id}`) && !after.resources.has(`node ${id}`)
    );
    if (is.leader < 0 && hasLostNode) amounts.add("partitions-offline", 1);
    if (was.leader < 0 && is.leader >= 0) {
      amounts.add(was.replicas.includes(is.leader) ? "partitions-truncated" : "partitions-emptied", 1);
    }
    amounts.add("records-deleted", missing(was.records, is.records).length);
    if (was.leader >= 0) amounts.add("jobs-redriven", missing(is.records, was.records).length);
    if (isSameList(was.target, is.target)) continue;
    hasMoves = true;
    const isUndone = was.adding.length > 0 &&
      isSameList(missing(was.replicas, was.adding).sort(), is.replicas.toSorted());
    amounts.add(isUndone ? "reassignments-cancelled" : "reassignments-started", 1);
  }
  // Replicas that move come and go on the disks.
  if (hasMoves) return;
  amounts.add("bytes-kept", after.bytes.kept - before.bytes.kept);
  amounts.add("bytes-freed", before.bytes.live + before.bytes.kept - after.bytes.live - after.bytes.kept);
}

/** These are limits by definition: a plan cannot know which jobs have been delivered, or what a store contains. */
const LIMITS: ReadonlySet<string> = new Set<EffectKind>(["jobs-restarted", "records-counted-twice"]);

/**
 * Checks that the effects of `changes` are those that happened, and returns their kinds. `implied` has the kinds that may
 * happen without being stated.
 */
export function checkEffects(
  changes: readonly Change[],
  { before, after, implied }: { before: Observation; after: Observation; implied: readonly EffectKind[] },
): EffectKind[] {
  const [stated, happened] = [new Amounts(), new Amounts()];
  for (const { name, effects = [] } of changes) {
    for (const { kind, amount, ifStartsAt } of effects) {
      assert.notEqual(amount, null, `${kind} is unknown`);
      // These name a state, which the broker may have had before.
      const isStillSo = kind === "broker-cordoned"
        ? before.cordoned.has(name) && after.cordoned.has(name)
        : kind === "broker-uncordoned" && !before.cordoned.has(name) && !after.cordoned.has(name);
      if (!isStillSo) stated.add(kind, amount!, ifStartsAt);
    }
  }
  addEffectsOnGroups(happened, before, after, changes.some(({ kind }) => kind === "job"));
  addEffectsOnPartitions(happened, before, after);
  happened.add("broker-cordoned", after.cordoned.difference(before.cordoned).size);
  happened.add("broker-uncordoned", before.cordoned.difference(after.cordoned).size);
  for (const [name, wasPaused] of before.paused) {
    if (after.paused.get(name) === !wasPaused) {
      happened.add(wasPaused ? "application-resumed" : "application-paused", 1);
    }
  }
  // Offsets without a record make a count of offsets an upper bound.
  const isSparse = changes.flatMap((
    { name },
  ) => [name.split(" ").at(-1)!, ...before.groups.get(name)?.keys() ?? []])
    .some((name) => before.partitions.get(name)?.isDense === false);
  const wrong = [...new Set([...stated.keys(), ...happened.keys()])].flatMap((kind) => {
    const [said, real] = [stated.get(kind) ?? 0, happened.get(kind) ?? 0];
    const isLimit = LIMITS.has(kind) || (isSparse && /-(again|skipped|deleted)/.test(kind));
    const isRight = said === real || (isLimit && said > real) ||
      (said === 0 && implied.includes(kind as EffectKind));
    return isRight ? [] : `${kind}: ${said} stated, ${real} happened`;
  });
  assert.deepEqual(wrong, [], "the effects are not what happened");
  return [...happened.keys()].map((name) => name.split(" ")[0] as EffectKind);
}
