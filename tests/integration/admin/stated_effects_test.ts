/**
 * Runs every change operation on generated clusters, and checks that its plan states what happens: a preview changes
 * nothing, only what the plan names changes, and the effects have the amounts that an observer counts.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { alterReassignments, listReassignments } from "../../../src/client/admin/moves/reassignments.ts";
import { forgetDeletedTopic, listDeletedTopics } from "../../../src/client/admin/deleted_topics.ts";
import { deleteTopics } from "../../../src/client/admin/topics.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { BrokerError } from "../../../src/client/errors.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { UsageError } from "../../../src/common/core/errors.ts";
import type { ChangeResult } from "../../../src/tools/admin/change.ts";
import { EFFECT_KINDS } from "../../../src/tools/admin/effects.ts";
import { OperationError } from "../../../src/tools/admin/errors.ts";
import { operations } from "../../../src/tools/admin/operations.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { type Generator, GENERATORS, parsed, run } from "../../harness/effects/generators.ts";
import { type Observation, observe } from "../../harness/effects/observation.ts";
import { checkChanges, checkEffects, differences, type EffectKind } from "../../harness/effects/oracle.ts";
import { Dice, DOWN, World } from "../../harness/effects/world.ts";
import { eventually } from "../../harness/eventually.ts";
import { check } from "../../harness/requests.ts";
import { sized, TEST_SEED } from "../../harness/sample.ts";

/** An operation gets more cases than the minimum until it has changed something, and has shown all its effects. */
const MIN_CASES = sized({ gate: 1, long: 10 });
const MAX_CASES = 200;

const changeOperations = operations.filter((one) => "preview" in one);
type ChangeOperation = (typeof changeOperations)[number];

let main: World;
let testBroker: World;
const initial = new Map<World, Observation>();

Deno.test.beforeAll(async () => {
  main = await World.start();
  for (let id = 2; id <= DOWN; id++) await main.addNode();
  await main.stopNode(DOWN);
  testBroker = await World.start({
    "test.controls.enable": true,
    // Retention runs only on request, and corruption is found soon.
    "log.retention.check.interval.ms": 86_400_000,
    "log.scrub.interval.ms": 100,
    "listeners": "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
    "cluster.first.users": "admin:admin",
    "delegation.token.secret.key": "secret",
  });
  for (const world of [main, testBroker]) initial.set(world, await observe(world));
});

Deno.test.afterAll(async () => {
  for (const world of [main, testBroker]) await world[Symbol.asyncDispose]();
});

/** Returns null if the operation or the cluster refuses a request. */
function unlessRefused<T>(request: Promise<T>): Promise<T | null> {
  return request.catch((error) => {
    if ([OperationError, BrokerError, UsageError].some((type) => error instanceof type)) return null;
    throw error;
  });
}

const titleOf = ({ action, kind, name }: ChangeResult) => `${action} ${kind} ${name}`;

/** Previews and runs an operation. Returns the effects that happened, or null if nothing has changed. */
async function checkCase(
  operation: ChangeOperation,
  { world, cluster, input, notes }: { world: World; cluster: Cluster; input: object; notes: unknown[] },
): Promise<EffectKind[] | null> {
  const { implied = [], hasten } = GENERATORS[operation.name]!;
  const before = await observe(world);
  const given = parsed(operation.input, input);
  const plan = await unlessRefused(operation.preview(cluster, given));
  notes.push(before.groups.get((input as { group: string }).group), plan?.changes);
  assert.deepEqual(differences(before, await observe(world)), [], "the preview has changed the cluster");

  let made: readonly ChangeResult[] = [];
  const onChange = (changes: readonly ChangeResult[]) => void (made = changes);
  const running = operation.run(cluster, given, { onChange, ...plan && { ifPlan: plan.id } });
  // A run may also report that it has found nothing to change.
  const isAccepted = plan !== null && plan.changes.length > 0 &&
    plan.changes.every(({ outcome }) => outcome !== "refused");
  await (isAccepted ? running : unlessRefused(running));
  const planned = plan?.changes.filter(({ outcome }) => outcome === "planned") ?? [];
  assert.deepEqual(made.map(titleOf), planned.map(titleOf), "the run differs from its preview");
  for (const [index, { effects }] of made.entries()) {
    // Some effects are costly to find, and only a preview has them.
    if (effects !== undefined) assert.deepEqual(effects, planned[index]!.effects);
  }
  await hasten?.(world, input as never);

  let happened: EffectKind[] | null = null;
  // Brokers remove files after they have responded.
  await eventually(async () => {
    const after = await observe(world);
    checkChanges(planned, before, after);
    const kinds = checkEffects(planned, { before, after, implied });
    happened = differences(before, after).length === 0 ? null : kinds;
  });
  return happened;
}

/** Removes the topics, groups and settings that a case has added, and takes the others back to node 1, so that cases do not depend on each other. */
async function tidy(world: World): Promise<void> {
  const moves = await listReassignments(world.cluster);
  const held = moves.filter(({ adding }) => adding.includes(DOWN));
  if (held.length > 0) {
    await alterReassignments(world.cluster, held.map((one) => ({ ...one, replicas: null })));
  }
  const { resources, partitions } = await observe(world);
  const added = (pattern: RegExp) =>
    [...resources.keys()].filter((name) => !initial.get(world)!.resources.has(name)).flatMap((name) => {
      const match = pattern.exec(name);
      return match === null ? [] : [match.slice(1) as [string, string]];
    });
  for (const [group] of added(/^member (\S+)/)) await run(world, "removeGroupMembers", { group, all: true });
  // The position of redrives can be deleted only after its queue.
  for (const [group] of [...added(/^group (\w+)$/), ...added(/^group (\w+\.redrive)$/)]) {
    check("delete", (await new GroupAdmin(world.cluster, group).delete()).errorCode);
  }
  const topics = added(/^topic (.*)/).flat();
  if (topics.length > 0) {
    for (const { errorCode } of await deleteTopics(world.cluster, topics)) check("delete", errorCode);
  }
  for (const kept of await listDeletedTopics(world.cluster)) {
    await forgetDeletedTopic(world.cluster, kept, "purge");
  }
  const moved = [...initial.get(world)!.partitions.keys()].filter((name) =>
    String(partitions.get(name)?.replicas ?? 1) !== "1"
  );
  const back = moved.map((name) => ({ topic: name.replace(/-0$/, ""), partition: 0, replicas: [1] }));
  if (back.length > 0) {
    for (const { errorCode } of await alterReassignments(world.cluster, back)) check("move back", errorCode);
    await observe(world);
  }
  for (const [config, broker] of added(/^setting (\S+) of (?:broker ([123])|config all brokers)$/)) {
    await world.configure({ broker: broker ? Number(broker) : "" }, { [config]: null });
  }
}

async function checkOperation(operation: ChangeOperation, generator: Generator, seed: number): Promise<void> {
  const [world, other] = generator.needsTestBroker ? [testBroker, main] : [main, testBroker];
  const [, secured] = world.node(1).node.addresses.values();
  using loggedIn = generator.needsLogin && clientOf([secured!], { login: loginOf("admin") });
  const unseen = new Set<string>(["a change", ...generator.shows ?? []]);
  for (
    const [index, generate] of (await fc.sample(fc.noBias(fc.gen()), { seed, numRuns: MAX_CASES })).entries()
  ) {
    if (index >= MIN_CASES && unseen.size === 0) break;
    await using stack = new AsyncDisposableStack();
    const undos: (() => Promise<unknown>)[] = [() => tidy(world)];
    stack.defer(async () => {
      for (const undo of undos) await undo();
    });
    const input = await generator.input({
      world,
      other,
      unseen,
      dice: new Dice(generate),
      afterwards: (undo) => undos.unshift(undo),
    });
    const notes: unknown[] = [input];
    const happened = await checkCase(operation, { world, cluster: loggedIn ?? world.cluster, input, notes })
      .catch((cause) => {
        throw new Error(
          `case ${index} of TEST_SEED=${TEST_SEED}: ${
            Deno.inspect(notes, { depth: 8, breakLength: Infinity })
          }`,
          { cause },
        );
      });
    for (const kind of happened === null ? [] : ["a change", ...happened]) unseen.delete(kind);
  }
  assert.deepEqual([...unseen], [], `none of ${MAX_CASES} cases has shown these`);
}

Deno.test("every change operation has a generator, and a generator shows every kind of effect", () => {
  assert.deepEqual(changeOperations.map(({ name }) => name).sort(), Object.keys(GENERATORS).sort());
  const shown = new Set(Object.values(GENERATORS).flatMap(({ shows = [] }) => shows));
  assert.deepEqual(EFFECT_KINDS.filter((kind) => !shown.has(kind)), []);
});

for (const operation of changeOperations) {
  const seed = [...operation.name].reduce((hash, letter) => hash * 31 + letter.charCodeAt(0) | 0, TEST_SEED);
  Deno.test(`the plan of ${operation.name} states what happens`, () =>
    checkOperation(operation, GENERATORS[operation.name]!, seed));
}
