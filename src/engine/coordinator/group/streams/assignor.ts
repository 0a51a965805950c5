/**
 * The `sticky` assignor of streams groups (KIP-1071).
 *
 * - Each task is active on one member, and the members' numbers of active tasks differ by one at most.
 * - Within that limit, a task stays where it is, or goes to a member that has its state.
 * - A task with state gets its standbys in other processes, as far as there are any. If the group has rack-aware tags,
 *   these processes differ in as many tags as possible.
 *
 * A member is one stream thread, and a process is one application instance. A zone is a set of processes with equal tag
 * values.
 */

import { Heap } from "../../../../common/core/collections/heap.ts";
import { addTo, sum } from "../../../../common/core/collections/lists.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { Target } from "../assigned/member.ts";
import { partsOf, type Role, type TaskKey, taskKey } from "./tasks.ts";

export interface Assignee {
  readonly memberId: string;
  readonly processId: string;
  /** The member's value for each of the group's rack-aware tags. */
  readonly tags: readonly (string | undefined)[];
  /** The member's previous target assignment. */
  readonly before: Target<TaskKey>;
  /** The state that the member has, even of tasks that are not assigned to it. */
  readonly offsets: readonly {
    readonly subtopologyId: string;
    readonly partition: number;
    readonly offset: number;
  }[];
}

export interface TaskSet {
  readonly subtopologyId: string;
  readonly tasks: number;
  readonly isStateful: boolean;
}

interface Task {
  readonly set: TaskSet;
  readonly partition: number;
  /** The member on which the task was active. */
  owner: Thread | null;
  /** The other members that have state of the task, each with the offset that it has reached. */
  readonly copies: Map<Thread, number>;
  /** The processes that have the task in the new assignment; the first one has it active. */
  readonly holders: Process[];
}

interface Process {
  readonly order: number;
  readonly tags: Assignee["tags"];
  readonly threads: Thread[];
  size: number;
}

interface Thread {
  readonly assignee: Assignee;
  readonly process: Process;
  readonly target: Map<TaskKey, number[]>;
  size: number;
}

/** Returns the target assignment of every member. It yields for each task. */
export function* assignTasks(
  assignees: readonly Assignee[],
  sets: readonly TaskSet[],
  { standbys }: { readonly standbys: number },
): PlainSteps<Map<string, Target<TaskKey>>> {
  const processes = new Map<string, Process>();
  const threads = assignees.map((assignee) => {
    const { processId, tags } = assignee;
    const process = processes.get(processId) ?? { order: processes.size, tags, threads: [], size: 0 };
    processes.set(processId, process);
    const thread: Thread = { assignee, process, target: new Map(), size: 0 };
    process.threads.push(thread);
    return thread;
  });
  if (threads.length > 0) {
    const tasks = yield* tasksOf(sets, threads);
    yield* assignActive(tasks, [...processes.values()]);
    yield* assignStandbys(tasks, [...processes.values()], Math.min(standbys, processes.size - 1));
  }
  for (const { target } of threads) {
    for (const partitions of target.values()) partitions.sort((a, b) => a - b);
  }
  return new Map(threads.map(({ assignee, target }) => [assignee.memberId, target]));
}

function* tasksOf(sets: readonly TaskSet[], threads: readonly Thread[]): PlainSteps<Task[]> {
  const bySubtopology = new Map<string, Task[]>();
  for (const set of sets) {
    for (let partition = 0; partition < set.tasks; partition++) {
      yield;
      addTo(bySubtopology, set.subtopologyId, {
        set,
        partition,
        owner: null,
        copies: new Map(),
        holders: [],
      });
    }
  }
  for (const thread of threads) {
    for (const { subtopologyId, partition, offset } of thread.assignee.offsets) {
      yield;
      bySubtopology.get(subtopologyId)?.[partition]?.copies.set(thread, offset);
    }
    for (const [key, partitions] of thread.assignee.before) {
      const { role, subtopologyId } = partsOf(key);
      for (
        const task of partitions.flatMap((partition) => bySubtopology.get(subtopologyId)?.[partition] ?? [])
      ) {
        yield;
        if (role === "activeTasks") task.owner = thread;
        // A standby follows the changelog, so it counts as ahead of any state that was left behind.
        else task.copies.set(thread, Number.MAX_SAFE_INTEGER);
      }
    }
  }
  return [...bySubtopology.values()].flat();
}

function give(task: Task, role: Role, thread: Thread): void {
  addTo(thread.target, taskKey(role, task.set.subtopologyId), task.partition);
  thread.size++;
  thread.process.size++;
  task.holders.push(thread.process);
}

/** The members with a copy of a task's state: the most recent copy first, and then the least loaded member. */
function threadsWithState({ copies }: Task): Thread[] {
  return [...copies].sort(([one, at], [other, otherAt]) => otherAt - at || one.size - other.size).map((
    [one],
  ) => one);
}

function* assignActive(tasks: readonly Task[], processes: readonly Process[]): PlainSteps<void> {
  const members = sum(processes.map(({ threads }) => threads.length));
  const share = Math.floor(tasks.length / members);
  /** How many more members may get one task above the share. */
  let extra = tasks.length % members;
  const hasRoom = ({ size }: Thread) => size < share || (size === share && extra > 0);
  const activate = (task: Task, thread: Thread | null | undefined) => {
    if (!thread || task.holders.length > 0 || !hasRoom(thread)) return;
    if (thread.size === share) extra--;
    give(task, "activeTasks", thread);
  };
  // In the order of partitions, a member that must give up tasks keeps some of each subtopology.
  const byPartition = [...Map.groupBy(tasks, ({ partition }) => partition).values()].flat();
  for (const task of byPartition) {
    yield;
    activate(task, task.owner);
  }
  for (const task of byPartition) {
    yield;
    if (task.holders.length === 0) activate(task, threadsWithState(task).find(hasRoom));
  }
  const queue = new LoadQueue(processes);
  for (const task of tasks) {
    yield;
    while (task.holders.length === 0) {
      const thread = queue.first!;
      if (hasRoom(thread)) queue.update(() => activate(task, thread));
      else queue.take();
    }
  }
}

function* assignStandbys(
  all: readonly Task[],
  processes: readonly Process[],
  replicas: number,
): PlainSteps<void> {
  if (replicas === 0) return;
  const tasks = all.filter(({ set }) => set.isStateful);
  const share = Math.ceil(
    (all.length + tasks.length * replicas) / sum(processes.map(({ threads }) => threads.length)),
  );
  const zones = [...Map.groupBy(processes, ({ tags }) => JSON.stringify(tags)).values()];
  const overlap = ({ holders }: Task, { tags }: Process) =>
    sum(tags.map((tag, index) => holders.filter((holder) => holder.tags[index] === tag).length));
  /** The zones that share the fewest tags with the task's holders, among those that have a process without the task. */
  const bestZones = (task: Task) => {
    const free = zones.filter((zone) => zone.some((process) => !task.holders.includes(process)));
    const least = Math.min(...free.map((zone) => overlap(task, zone[0]!)));
    return { least, zones: free.filter((zone) => overlap(task, zone[0]!) === least) };
  };
  for (const task of tasks) {
    yield;
    for (const thread of [...task.owner ? [task.owner] : [], ...threadsWithState(task)]) {
      const isFree = task.holders.length <= replicas && thread.size < share &&
        !task.holders.includes(thread.process);
      if (isFree && overlap(task, thread.process) === bestZones(task).least) {
        give(task, "standbyTasks", thread);
      }
    }
  }
  const queues = new Map(zones.map((zone) => [zone, new LoadQueue(zone)]));
  for (const task of tasks) {
    yield;
    while (task.holders.length <= replicas) {
      const open = bestZones(task).zones.map((zone) => queues.get(zone)!);
      for (const queue of open) queue.skip(task.holders);
      const best = open.reduce((one, other) =>
        isLessLoaded(other.first!.process, one.first!.process) ? other : one
      );
      best.update(() => give(task, "standbyTasks", best.first!));
      for (const queue of open) queue.restore();
    }
  }
}

function isLessLoaded(one: Process, other: Process): boolean {
  return (one.size * other.threads.length - other.size * one.threads.length || one.order - other.order) < 0;
}

/** Finds the least loaded member of the least loaded process. Loads may change only inside {@link update}. */
class LoadQueue {
  readonly #heap = new Heap<Heap<Thread>>((one, other) =>
    isLessLoaded(one.peek()!.process, other.peek()!.process)
  );
  #skipped: Heap<Thread>[] = [];

  constructor(processes: readonly Process[]) {
    for (const process of processes) {
      const threads = new Heap<Thread>((one, other) => one.size < other.size);
      for (const thread of process.threads) threads.push(thread);
      this.#heap.push(threads);
    }
  }

  get first(): Thread | undefined {
    return this.#heap.peek()?.peek();
  }

  /** Runs a change of the load of {@link first}. */
  update(change: () => void): void {
    change();
    const threads = this.take();
    threads.push(threads.pop()!);
    this.#heap.push(threads);
  }

  /** Removes the first process. */
  take(): Heap<Thread> {
    return this.#heap.pop()!;
  }

  /** Puts these processes aside if they are first, until {@link restore}. */
  skip(processes: readonly Process[]): void {
    while (processes.includes(this.first!.process)) this.#skipped.push(this.take());
  }

  restore(): void {
    for (const threads of this.#skipped) this.#heap.push(threads);
    this.#skipped = [];
  }
}
