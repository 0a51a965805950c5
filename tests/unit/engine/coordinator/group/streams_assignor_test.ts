/** The sticky assignor of streams groups (KIP-1071), on generated groups. */

import assert from "node:assert/strict";
import { Prng } from "../../../../simulator/prng.ts";
import {
  type Assignee,
  assignTasks as assignInSteps,
  type TaskSet,
} from "../../../../../src/engine/coordinator/group/streams/assignor.ts";
import { type Role, toLists } from "../../../../../src/engine/coordinator/group/streams/tasks.ts";
import { finish } from "../../../../../src/common/core/work/steps.ts";

const assignTasks = (...args: Parameters<typeof assignInSteps>) => finish(assignInSteps(...args));

type Targets = ReturnType<typeof assignTasks>;

function member(memberId: string, processId = memberId, more: Partial<Assignee> = {}): Assignee {
  return { memberId, processId, tags: [], before: new Map(), offsets: [], ...more };
}

function again(members: readonly Assignee[], targets: Targets): Assignee[] {
  return members.map((one) => ({ ...one, before: targets.get(one.memberId) ?? new Map() }));
}

function tasksOf(targets: Targets, memberId: string, role: Role): string[] {
  return toLists(targets.get(memberId) ?? [])[role].flatMap(({ subtopologyId, partitions }) =>
    partitions.map((one) => `${subtopologyId}_${one}`)
  );
}

const stateful = (tasks: number): TaskSet[] => [{ subtopologyId: "0", tasks, isStateful: true }];

Deno.test("sticky: in random groups, each task is active exactly once, loads are balanced, and standbys are in other processes", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const standbys = prng.below(3);
    const sets = Array.from(
      { length: 1 + prng.below(4) },
      (_, id) => ({ subtopologyId: String(id), tasks: 1 + prng.below(9), isStateful: prng.chance(0.6) }),
    );
    const all = sets.flatMap((set) =>
      Array.from({ length: set.tasks }, (_, index) => ({ set, name: `${set.subtopologyId}_${index}` }))
    );
    let members: Assignee[] = [];
    let before: Targets = new Map();
    for (let round = 0; round < 8; round++) {
      const leaves = members.length > 1 && prng.chance(0.3);
      members = leaves
        ? members.toSpliced(prng.below(members.length), 1)
        : [...members, member(`m${round}`, `p${prng.below(4)}`)];
      const targets = assignTasks(again(members, before), sets, { standbys });
      const active = members.map(({ memberId }) => tasksOf(targets, memberId, "activeTasks"));
      assert.deepEqual(active.flat().sort(), all.map(({ name }) => name).sort(), `seed ${seed}`);
      const sizes = active.map(({ length }) => length);
      assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, `seed ${seed}: ${sizes}`);
      const processes = new Set(members.map(({ processId }) => processId)).size;
      for (const { set, name } of all) {
        const holders = members.flatMap(({ memberId, processId }) =>
          (["activeTasks", "standbyTasks"] as const).filter((role) =>
            tasksOf(targets, memberId, role).includes(name)
          ).map(() => processId)
        );
        const expected = set.isStateful ? Math.min(1 + standbys, processes) : 1;
        assert.deepEqual(
          [holders.length, new Set(holders).size],
          [expected, expected],
          `seed ${seed}: ${name}`,
        );
      }
      for (const [index, { memberId }] of members.entries()) {
        const had = tasksOf(before, memberId, "activeTasks");
        const kept = had.filter((name) => active[index]!.includes(name));
        assert.equal(
          kept.length,
          Math.min(had.length, sizes[index]!),
          `seed ${seed}: ${memberId} keeps what it can`,
        );
      }
      before = targets;
    }
  }
});

Deno.test("sticky: the active task of a member that has left goes to the member that has its standby task", () => {
  const members = ["a", "b", "c"].map((name) => member(name));
  const before = assignTasks(members, stateful(3), { standbys: 1 });
  for (const gone of members) {
    const rest = members.filter((one) => one !== gone);
    const after = assignTasks(again(rest, before), stateful(3), { standbys: 1 });
    const [task] = tasksOf(before, gone.memberId, "activeTasks");
    const heir = rest.find(({ memberId }) => tasksOf(before, memberId, "standbyTasks").includes(task!))!;
    assert.ok(tasksOf(after, heir.memberId, "activeTasks").includes(task!));
  }
});

Deno.test("sticky: without a previous assignment, a task goes to the member that reports the highest state offset for it", () => {
  const has = (...offsets: number[]) => ({
    offsets: offsets.map((offset, partition) => ({ subtopologyId: "0", partition, offset })),
  });
  const targets = assignTasks([member("a", "a", has(1, 9)), member("b", "b", has(9, 1))], stateful(2), {
    standbys: 0,
  });
  assert.deepEqual(["a", "b"].map((name) => tasksOf(targets, name, "activeTasks")), [["0_1"], ["0_0"]]);
});

Deno.test("sticky: a standby task is placed in a different zone from its active task, even if both were in one zone before", () => {
  const members = ["a", "b", "c", "d"].map((name) => member(name));
  const zoned = again(members, assignTasks(members, stateful(8), { standbys: 1 })).map((one, index) => ({
    ...one,
    tags: [index < 2 ? "east" : "west"],
  }));
  const targets = assignTasks(zoned, stateful(8), { standbys: 1 });
  const inZone = (names: string[], role: Role) =>
    names.flatMap((name) => tasksOf(targets, name, role)).sort();
  assert.deepEqual(inZone(["a", "b"], "activeTasks"), inZone(["c", "d"], "standbyTasks"));
  assert.deepEqual(inZone(["c", "d"], "activeTasks"), inZone(["a", "b"], "standbyTasks"));
});
