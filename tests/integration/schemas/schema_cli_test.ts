/** `sluice schema` against the registry of a node, as people and scripts run it. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { type CommandResult, commands } from "../../harness/command.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

interface Shell {
  /** Runs `sluice schema WORDS...`. */
  run(words: readonly string[], input?: string): Promise<CommandResult>;
  /** The same for what must do well; gives what is printed. */
  done(words: readonly string[], input?: string): Promise<string>;
}

function shellOf(env: Readonly<Record<string, string>>): Shell {
  const run = commands(null, { group: "schema", env }).run;
  return {
    run,
    async done(words, input) {
      const { code, stdout, stderr } = await run(words, input);
      assert.equal(code, 0, `${words.join(" ")}: ${stderr}`);
      return stdout;
    },
  };
}

const registryOf = ({ node }: TestNode) => `http://127.0.0.1:${node.httpAddress!.port}`;

const record = (...fields: string[]) => {
  const typed = fields.map((name) => ({ name, type: "int" }));
  return JSON.stringify({ type: "record", name: "Order", fields: typed });
};
const withDefault = (text: string) => text.replace(/}]}$/, `,"default":0}]}`);

Deno.test("cli schema: register prints the new schema id, and check and register exit with 1 for an incompatible schema", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { run, done } = shellOf({ SLUICE_REGISTRY: registryOf(node) });
  assert.equal(await done(["list"]), "");
  assert.equal(await done(["check", "orders-value", "-"], record("a")), "");
  assert.equal(await done(["register", "orders-value", "-"], record("a")), "1\n");
  const refused = await run(["check", "orders-value", "-"], record("a", "b"));
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /not compatible with orders-value\n.*field \w+: .* has no default value/);
  const registered = await run(["register", "orders-value", "-"], record("a", "b"));
  assert.equal(registered.code, 1);
  assert.match(registered.stderr, /refuses the schema: field b: [^{]*the old schema is version 1/);
  const second = withDefault(record("a", "b"));
  assert.equal(await done(["register", "orders-value", "-"], second), "2\n");
  assert.equal(await done(["register", "orders-key", "-", "--type", "json"], `{"type":"string"}`), "3\n");

  assert.equal(await done(["list"]), "orders-key\t1\t3\tJSON\norders-value\t2\t2\tAVRO\n");
  assert.equal(
    await done(["list", "orders-v", "--all"]),
    "orders-value\t1\t1\tAVRO\norders-value\t2\t2\tAVRO\n",
  );
  const pretty = (text: string) => `${JSON.stringify(JSON.parse(text), null, 2)}\n`;
  assert.equal(await done(["show", "orders-value"]), pretty(second));
  assert.equal(await done(["show", "orders-value", "--version", "1"]), pretty(record("a")));
  assert.equal(await done(["show", "--id", "1"]), pretty(record("a")));
  assert.equal((await run(["show"])).code, 2);
  assert.match((await run(["show", "none"])).stderr, /Subject 'none' not found/);

  await done(["delete", "orders-value", "--version", "1"]);
  assert.equal(await done(["list", "orders-value", "--all"]), "orders-value\t2\t2\tAVRO\n");
  await done(["delete", "orders-value"]);
  assert.equal(await done(["show", "--id", "2"]), pretty(second), "old records stay readable");
  await done(["delete", "orders-value", "--permanent"]);
  assert.equal((await run(["show", "--id", "2"])).code, 1);
});

Deno.test("cli schema: register detects the same schema regardless of platform-specific file names and line endings", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { done } = shellOf({ SLUICE_REGISTRY: registryOf(node) });
  const dir = await Deno.makeTempDir();
  const lines = [`syntax = "proto3";`, "// An order", "message Order {", "  int64 id = 1;", "}", ""];
  const files = {
    "order.proto": lines.join("\n"),
    "ORDER.PROTO": lines.join("\r\n"),
    "Order.Proto": `\ufeff${lines.join("\r")}`,
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${dir}/${name}`, text);
    assert.equal(await done(["register", "orders-value", `${dir}/${name}`]), "1\n", name);
  }
  assert.match(await done(["show", "orders-value"]), /int64 id = 1;/);
  await Deno.writeTextFile(`${dir}/ORDER.JSON`, `{"type": "object"}`);
  await done(["register", "orders-key", `${dir}/ORDER.JSON`]);
  assert.equal(await done(["list", "orders-key"]), "orders-key\t1\t2\tJSON\n");
  await Deno.remove(dir, { recursive: true });
});

Deno.test("cli schema: an import into another registry keeps the schema ids", async () => {
  await using first = await startNode(REST_CONFIGS);
  await using second = await startNode(REST_CONFIGS);
  const from = shellOf({ SLUICE_REGISTRY: registryOf(first) });
  const to = shellOf({ SLUICE_REGISTRY: registryOf(second) });
  await from.done(["register", "gone", "-"], record("z"));
  await from.done(["delete", "gone", "--permanent"]);
  await from.done(["register", "a", "-"], record("a"));
  const user = `{"type":"record","name":"User","fields":[{"name":"order","type":"Order"}]}`;
  await from.done(["register", "b", "-", "--reference", "Order=a:1"], user);
  const exported = await from.done(["export"]);
  assert.equal(exported.trim().split("\n").length, 2);
  const corrupt = await to.run(["import"], exported.replace(/"references":\[/, "$&null,"));
  assert.match(
    corrupt.stderr,
    /line 2 is invalid; expected a JSON object with the fields subject, version, id and schema/,
  );
  await to.done(["import"], exported.trim().split("\n").reverse().join("\n"));
  assert.equal(await to.done(["export"]), exported);
  assert.match(exported, /"id":2/);
  assert.equal(await to.done(["register", "c", "-"], record("c")), "4\n", "the modes are what they were");
  await to.done(["import"], exported);
  assert.equal(await to.done(["mode", "a"]), "READWRITE\n");
  const refused = await to.run(["import"], exported.replace('"id":2', '"id":9'));
  assert.match(refused.stderr, /Cannot import since found existing subjects/);
});

Deno.test("cli schema: an import also copies deleted versions, compatibility levels and used ids, so that no id is reused", async () => {
  await using first = await startNode(REST_CONFIGS);
  await using second = await startNode(REST_CONFIGS);
  const from = shellOf({ SLUICE_REGISTRY: registryOf(first) });
  const to = shellOf({ SLUICE_REGISTRY: registryOf(second) });
  const register = async ({ rest }: TestNode, subject: string, schema: string, references: object[] = []) =>
    (await rest.done("POST", `/subjects/${subject}/versions`, { schema, references })).id;
  await register(first, "money", record("a"));
  const user = `{"type":"record","name":"User","fields":[{"name":"order","type":"Order"}]}`;
  await register(first, "pay", user, [{ name: "Order", subject: "money", version: 1 }]);
  for (const subject of ["own", "inherits", ":.team:own"]) await register(first, subject, `"int"`);
  await register(first, "own", `"long"`);
  for (const subject of ["gone", ":.team:gone"]) await register(first, subject, `"string"`);
  for (const path of ["pay", "money", "own/versions/1", "gone", ":.team:gone"]) {
    await first.rest.done("DELETE", `/subjects/${path}`);
    if (path.endsWith("gone")) await first.rest.done("DELETE", `/subjects/${path}?permanent=true`);
  }
  await first.rest.done("PUT", "/config/own", { compatibility: "FULL_TRANSITIVE", normalize: true });
  await first.rest.done("PUT", "/config/:.team:", { compatibility: "NONE" });
  await first.rest.done("PUT", "/config", { compatibility: "FORWARD" });
  const exported = await from.done(["export"]);
  assert.match((await to.run(["import"], exported)).stderr, /global compatibility level is now FORWARD/);
  await to.done(["import"], exported);
  for (
    const path of [
      "/schemas?subjectPrefix=:*:",
      "/schemas?subjectPrefix=:*:&deleted=true",
      "/schemas/ids/2",
      "/config",
      "/config/own",
      "/config/inherits?defaultToGlobal=true",
      "/config/:.team:own?defaultToGlobal=true",
      "/mode/pay?defaultToGlobal=true",
    ]
  ) assert.deepEqual(await second.rest.done("GET", path), await first.rest.done("GET", path), path);
  assert.equal(await register(second, "new", `"bytes"`), 6);
  assert.equal(await register(second, ":.team:new", `"bytes"`), 3);

  // A line as the first release wrote it.
  await to.done(["import"], JSON.stringify({ subject: "old", version: 2, id: 20, schema: `"float"` }));
  assert.deepEqual(await second.rest.done("GET", "/schemas/ids/20/versions"), [{
    subject: "old",
    version: 2,
  }]);
  // A registry that is in use keeps its global level.
  const line = { subject: "late", version: 1, id: 21, schema: `"double"`, defaultLevel: "FULL" };
  await to.done(["import"], JSON.stringify(line));
  assert.deepEqual(await second.rest.done("GET", "/config/late"), { compatibilityLevel: "FULL" });
  assert.deepEqual(await second.rest.done("GET", "/config"), { compatibilityLevel: "FORWARD" });
});

Deno.test("cli schema: given only a bootstrap address, commands find the cluster's schema registry, even on an ephemeral port", async () => {
  for (const port of [freePort(), 0]) {
    await using node = await startNode({ ...REST_CONFIGS, "http.listen": `127.0.0.1:${port}` });
    const { done } = shellOf({ SLUICE_BOOTSTRAP: bootstrapOf(node.address) });
    assert.equal(await done(["register", "a", "-"], record("a")), "1\n");
    assert.equal(await done(["list"]), "a\t1\t1\tAVRO\n");
  }
});

Deno.test("cli schema: a registry that requires a login gives a 401 error with a hint without --user, and succeeds with --user", async () => {
  await using node = await startNode({
    ...REST_CONFIGS,
    "http.login": true,
    "cluster.first.users": "alice:pass:wörd",
  });
  const env = { SLUICE_REGISTRY: registryOf(node) };
  const { code, stderr } = await shellOf(env).run(["list"]);
  assert.equal(code, 1);
  assert.match(stderr, /status 401.*log in with "--user NAME"/);
  assert.equal(await shellOf({ ...env, SLUICE_PASSWORD: "pass:wörd" }).done(["list", "--user", "alice"]), "");
});

Deno.test("cli schema: an unreachable registry exits with 3, and an invalid --registry URL exits with 2 without printing its password", async () => {
  const { run } = shellOf({});
  const port = freePort();
  const nobody = await run(["list", "--registry", `http://127.0.0.1:${port}`]);
  assert.equal(nobody.code, 3);
  assert.match(nobody.stderr, /no schema registry can be reached at http:\/\/127/);
  for (const wrong of ["127.0.0.1:8081", "ftp://x", "http://me:secret@127.0.0.1:1"]) {
    const { code, stderr } = await run(["list", "--registry", wrong]);
    assert.equal(code, 2, wrong);
    assert.doesNotMatch(stderr, /secret/);
  }
});

Deno.test("cli schema: with --dry-run, each mutating command prints its plan and leaves the registry unchanged", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { done } = shellOf({ SLUICE_REGISTRY: registryOf(node) });
  await done(["register", "a", "-"], '"int"');
  const before = await done(["export"]);
  const line = JSON.stringify({ subject: "b", version: 2, id: 9, schema: '"long"' });
  for (
    const [words, input, plan] of [
      ["register a -", '"int"', []],
      ["register a -", '"long"', ["change a new AVRO version"]],
      ["compatibility a --to full", "", ["change a compatibility: default -> FULL"]],
      ["mode --to readonly", "", ["change * mode: READWRITE -> READONLY"]],
      ["delete a --permanent", "", ["delete a version 1, soft", "delete a version 1, permanent"]],
      ["import", before, []],
      ["import", line, [
        "change b mode: default -> IMPORT",
        "create b version 2, id 9",
        "change b mode: IMPORT -> default",
      ]],
    ] as const
  ) {
    const shown = await done([...words.split(" "), "--dry-run"], input);
    assert.deepEqual(
      shown.replaceAll("\tschema\t", " ").replaceAll("\t", " ").split("\n").slice(0, -1),
      plan,
    );
  }
  assert.deepEqual([await done(["export"]), await done(["mode"])], [before, "READWRITE\n"]);
});

Deno.test("cli schema: compatibility levels and modes can be shown, set and unset, globally and per subject", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { run, done } = shellOf({ SLUICE_REGISTRY: registryOf(node) });
  assert.equal(await done(["compatibility"]), "BACKWARD\n");
  assert.equal(await done(["compatibility", "--to", "full"]), "");
  assert.equal(await done(["compatibility", "orders-value"]), "FULL\n");
  await done(["compatibility", "orders-value", "--to", "NONE"]);
  assert.equal(await done(["compatibility", "orders-value"]), "NONE\n");
  const shown = await done(["compatibility", "orders-value", "-o", "json"]);
  assert.deepEqual(JSON.parse(shown), { compatibilityLevel: "NONE" });
  for (const _ of ["set", "not set any more"]) await done(["compatibility", "orders-value", "--unset"]);
  assert.equal(await done(["compatibility", "orders-value"]), "FULL\n");

  await done(["mode", "--to", "readonly"]);
  assert.equal(await done(["mode", "orders-value"]), "READONLY\n");
  assert.match((await run(["register", "orders-value", "-"], record("a"))).stderr, /read-only/);
  await done(["mode", "--unset"]);
  await done(["register", "orders-value", "-"], record("a"));
  assert.equal((await run(["mode", "orders-value", "--to", "IMPORT"])).code, 1);
  await done(["mode", "orders-value", "--to", "IMPORT", "--force"]);
  assert.equal(await done(["mode", "orders-value"]), "IMPORT\n");
  assert.equal((await run(["mode", "--force"])).code, 2);
  assert.equal((await run(["mode", "--unset", "--to", "IMPORT"])).code, 2);
});
