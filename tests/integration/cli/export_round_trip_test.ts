/** The seeded property of exports: a copy equals its source or a note says otherwise, and a prune does what it lists. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { ChangeResult } from "../../../src/tools/admin/change.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { holds } from "../../harness/plan_properties.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const NAMES = ["plain", "*", "<<", ".", "..", "a/b c", "null", "007", "%2e", ":.team:x", ":.team:.."];
/** The owners of settings that have no versions: a context, and all contexts. */
const SCOPES = [":.team:", ":.__GLOBAL:"];
const TYPES = ['"int"', '"long"'];

const level = fc.constantFrom(undefined, "NONE", "FORWARD");
const subject = fc.record({
  name: fc.constantFrom(...NAMES),
  versions: fc.nat(2),
  level,
  other: fc.oneof(
    { weight: 3, arbitrary: fc.constant({}) },
    fc.constant({ normalize: true }),
    { weight: 2, arbitrary: fc.record({ alias: fc.constantFrom("plain", "<<") }, { noNullPrototype: true }) },
  ),
  isKept: fc.boolean(),
});
const states = fc.record({
  subjects: fc.uniqueArray(subject, { minLength: 5, maxLength: 9, selector: ({ name }) => name }),
  /** The levels of the registry and of `SCOPES`. */
  levels: fc.tuple(level, level, level),
  groups: fc.subarray(NAMES, { maxLength: 3 }),
});
type State = typeof states extends fc.Arbitrary<infer S> ? S : never;

const segmentOf = (name: string) => encodeURIComponent(name.startsWith(":") ? name : `:.:${name}`);
const keyOf = (name: string) => name === "*" ? ":.:*" : name;

async function sluice({ address, node }: TestNode, words: readonly string[], input = "") {
  const target = ["-b", bootstrapOf(address)];
  if (words[0] !== "config") target.push("--registry", `http://127.0.0.1:${node.httpAddress!.port}`);
  const result = await runCommand([...words, ...target], { input });
  assert.equal(result.code, 0, `${words.join(" ")}: ${result.stderr}\n${input}`);
  return result;
}

/** A node may take longer to start its helper process for schemas than a command waits for a response. */
async function startHelper({ rest }: TestNode): Promise<void> {
  const { status } = await rest.ask("POST", "/subjects/invalid/versions", {
    body: { schema: '"no such type"' },
  });
  assert.equal(status, 422);
}

async function apply(node: TestNode, file: string, ...flags: string[]) {
  await startHelper(node);
  const { stdout, stderr } = await sluice(node, ["apply", "-", "-o", "json", ...flags], file);
  return { names: (JSON.parse(stdout) as ChangeResult[]).map(({ name }) => name), notes: stderr };
}

async function write(node: TestNode, { subjects, levels, groups }: State): Promise<void> {
  const { rest } = node;
  for (const { name, versions } of subjects) {
    for (const schema of TYPES.slice(0, versions)) {
      await rest.done("POST", `/subjects/${segmentOf(name)}/versions`, { schema });
    }
  }
  for (const { name, level, other } of subjects) {
    if (level === undefined && Object.keys(other).length === 0) continue;
    await rest.done("PUT", `/config/${segmentOf(name)}`, { compatibility: level, ...other });
  }
  for (const [index, path] of ["", ...SCOPES.map((one) => `/${one}`)].entries()) {
    if (levels[index]) await rest.done("PUT", `/config${path}`, { compatibility: levels[index] });
  }
  for (const group of groups) {
    await sluice(node, ["config", "set", "consumer.session.timeout.ms=50000", "--group", group]);
  }
}

/** Reads, without the product's client, the versions, the own config and the effective level of each name. */
async function read({ rest }: TestNode) {
  const all: { subject: string; schema: string }[] = await rest.done("GET", "/schemas?subjectPrefix=:*:");
  const entries = [...NAMES, ...SCOPES].map(async (name) => {
    const own = await rest.ask("GET", `/config/${segmentOf(name)}`);
    const { compatibilityLevel: _, ...others } = own.status === 200 ? own.body : { compatibilityLevel: null };
    const effective = await rest.done("GET", `/config/${segmentOf(name)}?defaultToGlobal=true`);
    const versions = all.filter(({ subject }) => subject === name).map(({ schema }) => schema);
    return [name, {
      versions,
      others,
      level: effective.compatibilityLevel,
      hasConfig: own.status === 200,
    }] as const;
  });
  return new Map(await Promise.all(entries));
}

const plain = { versions: 1, level: undefined, other: {}, isKept: true } as const;
/** A rename, whose old name is pruned, among the names that have another meaning in a file. */
const renamed: State = {
  subjects: [
    { ...plain, name: "plain", versions: 2 },
    { ...plain, name: "007", other: { alias: "plain" }, isKept: false },
    { ...plain, name: "null", versions: 0, other: { alias: "<<" } },
    { ...plain, name: "<<" },
    { ...plain, name: "*", level: "NONE", other: { normalize: true } },
    { ...plain, name: "..", versions: 0, level: "FORWARD", isKept: false },
  ],
  levels: [undefined, "NONE", undefined],
  groups: ["<<", ".."],
};

Deno.test("applying an export reproduces the cluster except for reported omissions, and --prune makes only the listed changes", () =>
  holds(states, { runs: 5, examples: [renamed] }, async (state) => {
    await using source = await startNode(REST_CONFIGS);
    await using copy = await startNode(REST_CONFIGS);
    await write(source, state);
    const before = await read(source);
    const exportOf = (node: TestNode) => sluice(node, ["export", "--only", "schemas", "--only", "groups"]);
    // A broker may apply a group's config after the controller has acknowledged it.
    const untilGroups = (node: TestNode) =>
      eventually(async () => {
        const { stdout } = await sluice(node, ["export", "--only", "groups"]);
        assert.equal(stdout.split("consumer.session.timeout.ms").length - 1, state.groups.length);
      });
    await untilGroups(source);
    const { stdout: file, stderr: notes } = await exportOf(source);
    const lines = await sluice(source, ["schema", "export"]);
    const created = await apply(copy, file);
    const copied = await read(copy);
    for (const [name, { versions, others, level, hasConfig }] of before) {
      assert.deepEqual(copied.get(name)!.versions, versions, name);
      if (!("alias" in others)) assert.equal(copied.get(name)!.level, level, name);
      assert.equal(notes.includes(`of "${name}" are not exported`), Object.keys(others).length > 0, name);
      if (!hasConfig || versions.length > 0 || SCOPES.includes(name)) continue;
      assert.ok(lines.stderr.includes(`of "${name}" are not exported`), `${name}: ${lines.stderr}`);
    }
    for (const group of state.groups) assert.ok(created.names.includes(group), group);
    await untilGroups(copy);
    assert.deepEqual((await apply(copy, file, "--prune", "--yes")).names, []);
    assert.deepEqual((await apply(source, file, "--prune", "--yes")).names, []);
    assert.deepEqual(await read(source), before);

    const kept = state.subjects.filter(({ isKept }) => isKept).map(({ name }) => name);
    const smaller = JSON.stringify({ schemas: Object.fromEntries(kept.map((name) => [keyOf(name), {}])) });
    const plan = await apply(source, smaller, "--prune", "--plan");
    assert.deepEqual((await apply(source, smaller, "--prune", "--yes")).names, plan.names);
    const after = await read(source);
    for (const [name, was] of before) {
      const now = after.get(name)!;
      assert.equal(JSON.stringify(now) !== JSON.stringify(was), plan.names.includes(keyOf(name)), name);
      if (kept.includes(name)) assert.deepEqual(now.versions, was.versions, name);
      const wanted = state.subjects.find((one) => one.name === name);
      const isLeft = wanted !== undefined &&
        (wanted.isKept
          ? now.hasConfig && wanted.level !== undefined && wanted.level !== inherited(state, name)
          : now.hasConfig || now.versions.length > 0);
      if (isLeft) assert.ok(plan.notes.includes(`"${name}"`), `${name} stays without a note: ${plan.notes}`);
    }
    assert.deepEqual((await apply(source, smaller, "--prune", "--plan")).names, []);
  }));

function inherited({ levels: [whole, team, everywhere] }: State, name: string): string {
  return (name.startsWith(":.team:") ? team : whole) ?? everywhere ?? "BACKWARD";
}

Deno.test("apply on a subject alias updates the aliased subject, and refuses a file that declares both the alias and that subject", async () => {
  await using node = await startNode(REST_CONFIGS);
  await node.rest.done("POST", "/subjects/real/versions", { schema: '"int"' });
  await node.rest.done("PUT", "/config/nick", { alias: "real" });
  const file = `schemas: { nick: { schema: '"long"' } }`;
  const { names, notes } = await apply(node, file, "--prune", "--yes");
  assert.deepEqual(names, ["real"]);
  assert.match(notes, /"nick" is an alias of subject "real"/);
  assert.deepEqual((await apply(node, file)).names, []);
  const both = `schemas: { real: {}, nick: { schema: '"double"' } }`;
  await assert.rejects(apply(node, both), /cannot change subject "nick": it is an alias of "real"/);
  await assert.rejects(apply(node, 'schemas: { "": { compatibility: NONE } }'), /invalid subject name/);
  assert.deepEqual(await node.rest.done("GET", "/subjects/real/versions"), [1, 2]);
});

Deno.test("apply --prune checks a new schema version against the compatibility level that the subject has after pruning", async () => {
  await using node = await startNode(REST_CONFIGS);
  const fileOf = (type: string, more = "") => `schemas: { x: { schema: '"${type}"', ${more} } }`;
  await apply(node, fileOf("int", "compatibility: NONE"));
  await assert.rejects(apply(node, fileOf("string"), "--prune", "--yes"), /BACKWARD/);
  assert.equal((await node.rest.done("GET", "/config/x")).compatibilityLevel, "NONE");
  await apply(node, fileOf("int", "compatibility: FULL"));
  await apply(node, fileOf("long"), "--prune", "--yes");
  assert.deepEqual(await node.rest.done("GET", "/subjects/x/versions"), [1, 2]);
});
