/**
 * The tasks of a streams group (KIP-1071). A task is a partition number of a subtopology. A member has it in one role:
 * it processes an active task, and only copies the state of a standby or warm-up task.
 */

import type { AssignedMember, Held, Owned, Roles } from "../assigned/member.ts";

/** The roles, by the names of their lists in messages and records. */
export const ROLES = ["activeTasks", "standbyTasks", "warmupTasks"] as const;
export type Role = (typeof ROLES)[number];

/** A role and a subtopology id. Tasks are reconciled under this key as partitions are under their topic's id. */
export type TaskKey = `${Role} ${string}`;

export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

export function taskKey(role: Role, subtopologyId: string): TaskKey {
  return `${role} ${subtopologyId}`;
}

export function partsOf(key: TaskKey): { readonly role: Role; readonly subtopologyId: string } {
  const space = key.indexOf(" ");
  return { role: key.slice(0, space) as Role, subtopologyId: key.slice(space + 1) };
}

export const taskRoles: Roles<TaskKey> = {
  othersOf(key) {
    const { role, subtopologyId } = partsOf(key);
    return ROLES.filter((one) => one !== role).map((one) => taskKey(one, subtopologyId));
  },
  isExclusive: (key) => partsOf(key).role === "activeTasks",
};

/**
 * Returns the tasks that a member reports, with its promoted standbys as active tasks. A member that has missed the
 * promotion still reports the standby. It must not be fenced for that, and has not released the task either.
 */
export function withPromotions(
  held: Held<TaskKey>,
  { assigned, revoking }: AssignedMember<TaskKey>,
): Held<TaskKey> {
  return held.flatMap(([key, partitions]): Held<TaskKey> => {
    const activeKey = taskKey("activeTasks", partsOf(key).subtopologyId);
    if (key === activeKey) return [[key, partitions]];
    const isPromoted = (one: number) =>
      !assigned.get(key)?.has(one) &&
      (assigned.get(activeKey)?.has(one) || revoking.get(activeKey)?.has(one));
    return [...Map.groupBy(partitions, (one) => isPromoted(one) ? activeKey : key)];
  });
}

/** Reads the three lists of a message or record. */
export function fromLists(lists: Readonly<Record<Role, readonly TaskIds[] | null>>): Held<TaskKey> {
  return ROLES.flatMap((role) =>
    (lists[role] ?? []).map(({ subtopologyId, partitions }) =>
      [taskKey(role, subtopologyId), partitions] as const
    )
  );
}

/** Builds the three lists of a message or record, in the order of subtopology ids and partitions. */
export function toLists(tasks: Iterable<readonly [TaskKey, readonly number[]]>) {
  const lists: Record<Role, { subtopologyId: string; partitions: number[] }[]> = {
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  };
  for (const [key, partitions] of [...tasks].sort(([one], [other]) => one < other ? -1 : 1)) {
    const { role, subtopologyId } = partsOf(key);
    lists[role].push({ subtopologyId, partitions: partitions.toSorted((one, other) => one - other) });
  }
  return lists;
}

export function withoutEpochs(owned: Owned<TaskKey>): Held<TaskKey> {
  return Array.from(owned, ([key, partitions]) => [key, [...partitions.keys()]]);
}
