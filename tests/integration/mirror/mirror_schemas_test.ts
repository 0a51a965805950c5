/** Mirrors and exports of other vendors' schema registries. */

import assert from "node:assert/strict";
import { sendChange } from "../../../src/tools/admin/mirrors/requests.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { runCommand } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { commandsFor, CONFIGS } from "../../harness/mirror_commands.ts";
import { startNode } from "../../harness/node.ts";
import { QUIRKS, RegistryMock } from "../../harness/registry_mock.ts";
import { Rest } from "../../harness/rest.ts";

/** The keys are sorted, as Karapace stores them, and the type has a long form that Sluice shortens. */
function versionOf(subject: string, version: number, id: number) {
  const schema = JSON.stringify({
    fields: [{ name: `f${id}`, type: { type: "string" } }],
    name: "shop.Order",
    type: "record",
  });
  return { subject, version, id, schema };
}

const VERSIONS = [
  { ...versionOf("a-value", 1, 1), deleted: true },
  versionOf("a-value", 2, 2),
  versionOf("a-value", 3, 3),
  { ...versionOf("b-value", 1, 4), deleted: true },
  {
    subject: "c-value",
    version: 1,
    id: 5,
    schemaType: "PROTOBUF",
    schema: 'syntax="proto3";message M{string a=1;}',
  },
];

async function startClusters(registry: RegistryMock) {
  const source = await startNode(CONFIGS);
  const target = await startNode(CONFIGS);
  const rest = new Rest(target.node.httpAddress!);
  return {
    ...commandsFor(target),
    rest,
    address: target.address,
    create: `mirror create m --source ${bootstrapOf(source.address)} --source-registry ${registry.url}`,
    untilId: (id: number) => eventually(() => rest.done("GET", `/schemas/ids/${id}`), 120_000),
    async [Symbol.asyncDispose]() {
      await target[Symbol.asyncDispose]();
      await source[Symbol.asyncDispose]();
    },
  };
}

for (const quirk of QUIRKS) {
  Deno.test(`schema export prints all versions from a mock registry with the nonstandard behavior "${quirk}"`, async () => {
    await using registry = new RegistryMock(quirk);
    registry.versions = VERSIONS;
    const { stdout, stderr } = await runCommand(["schema", "export", "--registry", registry.url]);
    assert.deepEqual(
      stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line)),
      VERSIONS.map((one) => ({ ...one, defaultLevel: "NONE" })),
      stderr,
    );
  });
}

Deno.test("a mirror copies schemas from a registry with nonstandard responses, and later fetches only new versions", async () => {
  await using registry = new RegistryMock(...QUIRKS);
  registry.versions = [...VERSIONS];
  await using clusters = await startClusters(registry);
  await clusters.done(clusters.create);
  await clusters.untilId(5);
  const before = registry.requests.length;
  // The source deletes one version permanently, and gets another.
  registry.versions = [...VERSIONS.filter(({ id }) => id !== 2), versionOf("a-value", 4, 6)];
  await clusters.untilId(6);
  const fetched = registry.requests.slice(before).map(({ path }) => path).filter((path) =>
    /versions\/\d/.test(path)
  );
  assert.deepEqual([...new Set(fetched)], ["/subjects/a-value/versions/4"]);
  registry.versions.push(versionOf("d-value", 1, 70));
  const promoted = JSON.parse(
    await clusters.done("mirror promote m --yes --quiet-period 0 --wait 2m -o json"),
  );
  assert.equal(promoted.compared.schemas, 6);
  assert.match(promoted.warnings.join(), /cannot list the configs of subjects without versions/);
  for (const id of [1, 2, 3, 4, 70]) {
    assert.match((await clusters.rest.done("GET", `/schemas/ids/${id}`)).schema, new RegExp(`"f${id}"`));
  }
});

Deno.test("a colliding schema id makes mirror create, verify and promote fail, while other schemas are still copied", async () => {
  await using registry = new RegistryMock();
  await using clusters = await startClusters(registry);
  const { run, done, create } = clusters;
  await clusters.rest.done("POST", "/subjects/local-value/versions", { schema: '"int"' });
  registry.versions = [versionOf("a-value", 1, 1)];
  await eventually(async () =>
    assert.match(
      (await run(`${create} --dry-run`)).stderr,
      /schema ids collide with other schemas in this cluster: 1;/,
    )
  );
  const ruleSet = { domainRules: [{ name: "pii", kind: "TRANSFORM", mode: "WRITEREAD", type: "ENCRYPT" }] };
  registry.versions = [{ ...versionOf("b-value", 1, 2), ruleSet }];
  await eventually(async () =>
    assert.match((await run(`${create} --dry-run`)).stderr, /"b-value": it has an encryption rule/)
  );
  await done(create);
  registry.versions.push(
    versionOf("a-value", 1, 1),
    { ...versionOf("invalid-value", 1, 3), schema: "{" },
    versionOf("c-value", 1, 4),
  );
  for (const command of ["verify m", "promote m --yes --quiet-period 0 --wait 0"]) {
    const { code, stderr } = await run(`mirror ${command}`);
    assert.match(stderr, /subject "a-value": its id 1 belongs to another schema/);
    assert.match(stderr, /subject "invalid-value": the import has failed/);
    assert.equal(code, 1);
  }
  await clusters.untilId(4);
});

Deno.test("a subject recreated at the source with another schema makes mirror promote fail, while other schemas are still copied", async () => {
  await using registry = new RegistryMock();
  registry.versions = [versionOf("a-value", 1, 1)];
  await using clusters = await startClusters(registry);
  const { run, done, rest, untilId } = clusters;
  await done(clusters.create);
  await untilId(1);
  registry.versions = [versionOf("a-value", 1, 2)];
  const { code, stderr } = await run("mirror promote m --yes --quiet-period 0 --wait 0");
  assert.match(stderr, /subject "a-value": version 1 is another schema in this cluster/);
  assert.equal(code, 1);
  registry.versions.push(versionOf("b-value", 1, 3));
  await untilId(3);
  await untilId(1);
  await rest.done("DELETE", "/subjects/a-value");
  await untilId(2);
  await done("mirror promote m --yes --quiet-period 0 --wait 2m");
});

Deno.test("a mirror copies the configs of subjects without versions", async () => {
  await using source = await startNode(CONFIGS);
  await using target = await startNode(CONFIGS);
  const [atSource, atTarget] = [new Rest(source.node.httpAddress!), new Rest(target.node.httpAddress!)];
  await atSource.done("PUT", "/config/planned-value", { compatibility: "FULL" });
  await atSource.done("PUT", "/config/nickname", { alias: "planned-value" });
  const { done } = commandsFor(target);
  const registry = `http://${bootstrapOf(source.node.httpAddress!)}`;
  await done(`mirror create m --source ${bootstrapOf(source.address)} --source-registry ${registry}`);
  const promoted = JSON.parse(await done("mirror promote m --yes --quiet-period 0 --wait 2m -o json"));
  assert.equal(promoted.warnings, undefined);
  for (const path of ["/config/planned-value", "/config/nickname"]) {
    assert.deepEqual(await atTarget.done("GET", path), await atSource.done("GET", path));
  }
});

Deno.test("mirror verify and mirror promote warn if the source registry's global compatibility level has changed", async () => {
  await using source = await startNode(CONFIGS);
  await using target = await startNode(CONFIGS);
  const [atSource, atTarget] = [new Rest(source.node.httpAddress!), new Rest(target.node.httpAddress!)];
  await atSource.done("POST", "/subjects/a-value/versions", { schema: '"int"' });
  const { run, done } = commandsFor(target);
  const registry = `http://${bootstrapOf(source.node.httpAddress!)}`;
  await done(`mirror create m --source ${bootstrapOf(source.address)} --source-registry ${registry}`);
  await eventually(() => atTarget.done("GET", "/schemas/ids/1"), 120_000);
  await atSource.done("PUT", "/config", { compatibility: "FULL" });
  for (const command of ["verify m", "promote m --yes --quiet-period 0 --wait 2m"]) {
    assert.match((await run(`mirror ${command}`)).stderr, /is FULL at the source and BACKWARD here/);
  }
});

Deno.test("a mirrored subject follows a change of the source's global compatibility level", async () => {
  await using source = await startNode(CONFIGS);
  await using target = await startNode(CONFIGS);
  const [atSource, atTarget] = [new Rest(source.node.httpAddress!), new Rest(target.node.httpAddress!)];
  await atSource.done("POST", "/subjects/a-value/versions", { schema: '"int"' });
  const registry = `http://${bootstrapOf(source.node.httpAddress!)}`;
  const { done } = commandsFor(target);
  await done(`mirror create m --source ${bootstrapOf(source.address)} --source-registry ${registry}`);
  await eventually(() => atTarget.done("GET", "/schemas/ids/1"), 120_000);
  const levelOf = async (path: string) => (await atTarget.done("GET", path)).compatibilityLevel;
  for (const compatibility of ["FULL", "BACKWARD", "NONE"]) {
    await atSource.done("PUT", "/config", { compatibility });
    await eventually(async () =>
      assert.equal(await levelOf("/config/a-value?defaultToGlobal=true"), compatibility)
    );
  }
  assert.equal(await levelOf("/config"), "BACKWARD");
});

Deno.test("promoting a mirror during a schema import stops the import and returns the subject to READWRITE mode", async () => {
  await using registry = new RegistryMock();
  registry.versions = Array.from({ length: 300 }, (_, index) => versionOf("a-value", index + 1, index + 1));
  await using clusters = await startClusters(registry);
  const { rest } = clusters;
  const countVersions = async () => (await rest.done("GET", "/subjects/a-value/versions")).length;
  await clusters.done(clusters.create);
  await clusters.untilId(1);
  using client = clientOf([clusters.address]);
  await sendChange(client, { name: "m", action: "seal", topics: [], isFinal: true });
  const atPromotion = await countVersions();
  await eventually(
    async () =>
      assert.equal((await rest.done("GET", "/mode/a-value?defaultToGlobal=true")).mode, "READWRITE"),
    120_000,
  );
  // One write may have passed its check before the promotion.
  assert(await countVersions() <= atPromotion + 1);
});

Deno.test("a registry assigns no id of its own while a mirror copies schemas into it", async () => {
  await using registry = new RegistryMock(QUIRKS[0]!);
  registry.versions = [versionOf("a-value", 1, 1)];
  await using clusters = await startClusters(registry);
  const { rest, done, create, untilId } = clusters;
  await done(create);
  await untilId(1);
  const register = () => rest.done("POST", "/subjects/local-value/versions", { schema: '"long"' });
  await assert.rejects(register(), /copies the schema ids of its source/);
  await done("mirror promote m --force --yes");
  assert.equal((await register()).id, 2);
});
