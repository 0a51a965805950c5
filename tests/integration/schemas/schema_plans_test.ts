/** The seeded properties of the plans that change a schema registry. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { carryOut, changesIn, type Plan, type Result } from "../../../src/tools/admin/plan.ts";
import {
  planDeletion,
  planLevel,
  planMode,
  planRegistration,
} from "../../../src/tools/admin/schemas/change.ts";
import type { ExportedSchema } from "../../../src/tools/admin/schemas/export.ts";
import { planImport } from "../../../src/tools/admin/schemas/import.ts";
import {
  type RegistryApi,
  settingPath,
  unlessMissing,
} from "../../../src/tools/admin/schemas/registry_api.ts";
import { versionsOf } from "../../../src/tools/admin/schemas/registry_reader.ts";
import { RegistryClient } from "../../../src/tools/access/schemas/registry_client.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { holds } from "../../harness/plan_properties.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

let node: TestNode;
let registry: RegistryApi;
let subjects = 0;
Deno.test.beforeAll(async () => {
  node = await startNode(REST_CONFIGS);
  const url = `http://127.0.0.1:${node.node.httpAddress!.port}`;
  registry = new RegistryClient({ url, login: null, credentials: null }, denoPlatform());
});
Deno.test.afterAll(async () => await node[Symbol.asyncDispose]());

/** All that the registry knows about a subject. */
async function stateOf(subject: string) {
  const own = <T>(setting: "config" | "mode") =>
    unlessMissing<T>(registry.ask("GET", settingPath(setting, subject)));
  const all = await versionsOf(registry, subject);
  return {
    versions: all.map(({ version, deleted }) => `${version}${deleted ? " deleted" : ""}`),
    ids: all.map(({ id }) => id),
    liveIds: all.flatMap(({ id, deleted }) => deleted ? [] : id),
    level: (await own<{ compatibilityLevel: string }>("config"))?.compatibilityLevel,
    mode: (await own<{ mode: string }>("mode"))?.mode,
  };
}

const TYPES = ["int", "long", "string", "unknown"] as const;
const actions = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constantFrom(...TYPES) }) },
  { weight: 2, arbitrary: fc.record({ version: fc.constantFrom(undefined, 1, 2), permanent: fc.boolean() }) },
  fc.record({ level: fc.constantFrom(null, "NONE", "FULL") }),
  fc.record({ mode: fc.constantFrom(null, "READWRITE", "READONLY", "IMPORT"), force: fc.boolean() }),
);

function planAction(
  subject: string,
  action: typeof actions extends fc.Arbitrary<infer A> ? A : never,
): Promise<Plan<unknown>> {
  if ("level" in action) return planLevel(registry, { subject, ...action });
  if ("mode" in action) return planMode(registry, { subject, ...action });
  if ("permanent" in action) return planDeletion(registry, { subject, ...action });
  const body = { schema: `"${action.type}"`, schemaType: "AVRO", references: [] } as const;
  return planRegistration(registry, { subject, body, normalize: false });
}

Deno.test("the dry run of a random subject change predicts the outcomes of the real change, and changes nothing", () =>
  holds(fc.array(actions, { minLength: 8, maxLength: 8 }), { runs: 8 }, async (all) => {
    const subject = `changed-${++subjects}.`;
    for (const action of all) {
      const before = await stateOf(subject);
      const plan = await planAction(subject, action);
      const preview = await carryOut(null, plan, { isPreview: true });
      assert.deepEqual(await stateOf(subject), before, "a preview changes nothing");
      const results = await carryOut(null, plan);
      const outcomes = (all: readonly Result[]) =>
        all.map(({ outcome }) => outcome.replace("planned", "done"));
      assert.deepEqual(outcomes(preview), outcomes(results));
      const made = results.filter(({ outcome }) => outcome === "done").map(({ change }) => change);
      const after = await stateOf(subject);
      if (made.length === 0) assert.deepEqual(after, before);
      const loses = (ids: "ids" | "liveIds") => before[ids].some((id) => !after[ids].includes(id));
      assert.equal(made.some(({ risk }) => risk === "data"), loses("ids") || loses("liveIds"));
      if ("permanent" in action) {
        const said = made.map(({ warning }) => warning).join();
        assert.equal(said.includes(`compatibility ${before.level}`), before.level !== after.level);
        assert.equal(said.includes(`mode ${before.mode}`), before.mode !== after.mode);
      }
      const added = after.liveIds.length > before.liveIds.length;
      assert.equal(made.some(({ details }) => details[0]!.startsWith("new")), added);
    }
  }));

const imports = fc.record({
  /** For each subject, whether each of its versions is deleted. */
  histories: fc.array(fc.array(fc.boolean(), { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 2 }),
  at: fc.nat(100),
  isMade: fc.boolean(),
});

Deno.test("a schema import interrupted by a failed request reports each change's true outcome, restores the modes, and can be resumed", () =>
  holds(imports, { runs: 10 }, async ({ histories, at, isMade }) => {
    const entries = histories.flatMap((history) => {
      const subject = `imported-${++subjects}.`;
      return history.map((deleted, index): ExportedSchema => ({
        subject,
        version: index + 1,
        id: 1_000 + subjects * 10 + index,
        deleted,
        schema: JSON.stringify({ type: "fixed", name: `F${subjects}`, size: index + 1 }),
      }));
    });
    let left = Infinity;
    const failing: RegistryApi = {
      async ask(method, path, body) {
        if (left-- !== 0) return await registry.ask(method, path, body);
        if (isMade) await unlessMissing(registry.ask(method, path, body));
        throw new Error("the test has cut the connection");
      },
    };
    const plan = await planImport(failing, entries);
    left = at % plan.steps.length;
    const results = await carryOut(null, plan);
    assert.equal(results.filter(({ outcome }) => outcome === "unknown").length, 1);
    for (const { change: { action, name, details: [detail] }, outcome } of results) {
      if (outcome === "unknown") continue;
      const { versions, mode } = await stateOf(name);
      const version = detail!.replace("version ", "");
      const isDeleted = versions.includes(`${version} deleted`);
      if (action === "create") assert.equal(isDeleted || versions.includes(version), outcome === "done");
      else if (action === "delete") assert.equal(isDeleted, outcome === "done");
      else if (detail === "mode: IMPORT -> default") assert.equal(mode, undefined);
    }
    const rest = await carryOut(null, await planImport(registry, entries));
    assert.deepEqual(rest.filter(({ outcome }) => outcome !== "done"), []);
    for (const [subject, wanted] of Map.groupBy(entries, ({ subject }) => subject)) {
      const versions = wanted.map(({ version, deleted }) => `${version}${deleted ? " deleted" : ""}`);
      assert.deepEqual((await stateOf(subject)).versions, versions);
    }
    assert.deepEqual(changesIn(await planImport(registry, entries)), []);
  }));

const register = (subject: string, schema: string, references: object[] = []) =>
  registry.ask("POST", `/subjects/${subject}/versions`, { schema, references });

Deno.test("deleting a subject's last version warns that its compatibility and mode are removed too, but deleting an earlier one does not", async () => {
  for (const type of ['"int"', '"long"']) await register("set", type);
  await registry.ask("PUT", "/config/set", { compatibility: "FULL", normalize: true });
  await registry.ask("PUT", "/mode/set", { mode: "READWRITE" });
  const deleted = async (version: 1 | 2) =>
    (await carryOut(null, await planAction("set", { version, permanent: false })))[0]!.change.warning;
  assert.equal(await deleted(1), undefined);
  assert.equal(
    await deleted(2),
    "this also removes its settings: compatibility FULL, normalize, mode READWRITE",
  );
});

Deno.test("the plan for a change to a subject alias names the alias's target subject, with a warning", async () => {
  await register("behind", '"int"');
  await registry.ask("PUT", "/config/front", { alias: "behind" });
  assert.deepEqual(changesIn(await planAction("front", { type: "int" })), []);
  for (const action of [{ type: "long" }, { version: undefined, permanent: false }] as const) {
    const [{ name, warning } = {}] = changesIn(await planAction("front", action));
    assert.deepEqual([name, warning], ["behind", '"front" is an alias of it']);
  }
});

Deno.test("permanently deleting a subject is refused and changes nothing if a soft-deleted schema references the subject", async () => {
  await register("referred", '{"type":"fixed","name":"Referred","size":1}');
  await register("referrer", '["Referred"]', [{ name: "Referred", subject: "referred", version: 1 }]);
  await registry.ask("DELETE", "/subjects/referrer");
  const plan = await planAction("referred", { version: undefined, permanent: true });
  const outcomes = async (isPreview: boolean) =>
    (await carryOut(null, plan, { isPreview })).map(({ outcome }) => outcome);
  assert.deepEqual(
    [await outcomes(true), await outcomes(false)],
    [["refused", "skipped"], ["refused", "skipped"]],
  );
  assert.deepEqual((await stateOf("referred")).versions, ["1"]);
});

Deno.test("the plan of an import warns about a duplicate id or version in its input", async () => {
  const plan = await planImport(registry, [
    { subject: "twice-a", version: 1, id: 900, schema: '"int"' },
    { subject: "twice-b", version: 1, id: 900, schema: '"long"' },
    { subject: "twice-a", version: 1, id: 901, schema: '"string"' },
  ]);
  assert.deepEqual(changesIn(plan).flatMap(({ warning }) => warning ?? []), [
    'subject "twice-a" has another schema with the id 900',
    "the input has version 1 twice; id 901 replaces id 900",
  ]);
});

Deno.test("setting the compatibility level or mode of a subject alias changes the aliased subject, with a warning", async () => {
  await register("real", '"int"');
  await registry.ask("PUT", "/config/nick", { alias: "real" });
  for (const action of [{ level: "FULL" }, { mode: "READWRITE", force: false }] as const) {
    const [{ change } = assert.fail()] = await carryOut(null, await planAction("nick", action));
    assert.deepEqual([change.name, change.warning], ["real", '"nick" is an alias of it']);
  }
  const [removal] = await carryOut(null, await planAction("nick", { level: null }));
  assert.match(removal!.change.warning!, /this removes the alias/);
  const { level, mode } = await stateOf("real");
  assert.deepEqual([level, mode], ["FULL", "READWRITE"]);
});

Deno.test("a schema import never changes the target subject of an alias, and refuses new versions for an existing alias", async () => {
  await register("renamed", '"int"');
  const old = { subject: "former", version: 1, id: 950, schema: '"long"', deleted: true };
  const config = { compatibilityLevel: "NONE", alias: "renamed" };
  await carryOut(null, await planImport(registry, [{ ...old, config }]));
  assert.deepEqual(
    [(await stateOf("renamed")).versions, (await stateOf("former")).versions],
    [["1"], ["1 deleted"]],
  );
  await assert.rejects(
    planImport(registry, [{ ...old, version: 2, id: 951 }]),
    /it is an alias of "renamed"/,
  );
});

Deno.test("setting the compatibility or mode of a subject named '', '.', '..' or '*' never changes the global settings", async () => {
  const whole = () => Promise.all(["/config", "/mode"].map((path) => registry.ask("GET", path)));
  const before = await whole();
  for (const action of [{ level: "FULL" }, { mode: "READONLY", force: false }] as const) {
    await assert.rejects(planAction("", action), /invalid name ""/);
    for (const subject of [".", "..", "*"]) {
      const [{ change, outcome } = assert.fail()] = await carryOut(null, await planAction(subject, action));
      assert.deepEqual([change.name, outcome], [subject === "*" ? ":.:*" : subject, "done"]);
    }
  }
  assert.deepEqual(await whole(), before);
  assert.equal((await stateOf("..")).level, "FULL");
});
