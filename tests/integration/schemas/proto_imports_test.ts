/** A local .proto file finds the files that it imports, and they are registered as its references. */

import assert from "node:assert/strict";
import { bootstrapOf } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

const ORDER = '{"id":"o1","total":{"cents":5,"currency":"USD"}}\n';
const FILES = {
  "shop/currency.proto": "enum Currency { EUR = 0; USD = 1; }",
  "shop/money.proto":
    'import "shop/currency.proto"; message Money { int32 cents = 1; Currency currency = 2; }',
  "order.proto":
    'import "shop/money.proto"; import "shop/currency.proto"; import "google/type/date.proto"; ' +
    "message Order { string id = 1; Money total = 2; }",
  "loop.proto": 'import "loop.proto"; message Loop {}',
  "shop/outside.proto": 'import "../order.proto"; message Outside { Order order = 1; }',
  "broken.proto": "message {",
  "uses_broken.proto": 'import "broken.proto"; message M {}',
};

async function shellFor({ address }: TestNode, registry?: string) {
  const dir = await Deno.makeTempDir();
  await Deno.mkdir(`${dir}/shop`);
  const write = (name: string, text: string) =>
    Deno.writeTextFile(`${dir}/${name}`, `syntax = "proto3"; ${text}`);
  for (const [name, text] of Object.entries(FILES)) await write(name, text);
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(address), ...registry && { SLUICE_REGISTRY: registry } };
  const run = (words: string, input = "") =>
    runCommand(words.replaceAll("DIR", dir).split(" "), { env, input });
  const done = async (words: string, input = "") => {
    const { code, stdout, stderr } = await run(words, input);
    assert.equal(code, 0, `${words}: ${stderr}`);
    return stdout;
  };
  return { run, done, write, [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
}

async function referencesOf({ rest }: TestNode, subject: string): Promise<string[]> {
  const { references } = await rest.done("GET", `/subjects/${encodeURIComponent(subject)}/versions/latest`);
  return references.map((one: Record<string, string>) =>
    `${one["name"]}=${one["subject"]}:${one["version"]}`
  );
}

Deno.test("cli: records without a schema id are written and read with a .proto file that has imports", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node);
  await shell.done("produce t --schema DIR/order.proto --no-register", ORDER);
  assert.equal(await shell.done("consume t --exit --format %v{hex}"), "0a026f31120408051001\n");
  assert.equal(await shell.done("consume t --exit --value-as DIR/order.proto"), ORDER);
  const refusal = async (file: string) => (await shell.run(`consume t --exit --value-as DIR/${file}`)).stderr;
  assert.match(await refusal("loop.proto"), /"loop.proto" imports itself/);
  assert.match(await refusal("shop/outside.proto"), /imports "..\/order.proto"[^]*cannot leave it/);
  assert.match(await refusal("uses_broken.proto"), /invalid schema in \S*\/broken.proto/);
});

Deno.test("cli produce: imported files are registered as subjects that are named by their import path", async () => {
  for (const namesRegistry of [true, false]) {
    await using node = await startNode(REST_CONFIGS);
    const url = `http://127.0.0.1:${node.node.httpAddress!.port}`;
    await using shell = await shellFor(node, namesRegistry ? url : undefined);
    assert.notEqual((await shell.run("produce t --schema DIR/order.proto", '{"id":1}\n')).code, 0);
    assert.deepEqual(await node.rest.done("GET", "/subjects"), [], "a refused record registers nothing");
    await shell.done("produce t --schema DIR/order.proto", ORDER);
    await shell.done("produce t --schema DIR/order.proto", ORDER);
    assert.equal(await shell.done("consume t --exit"), ORDER.repeat(2));
    assert.deepEqual(await node.rest.done("GET", "/subjects/t-value/versions"), [1]);
    assert.deepEqual(await referencesOf(node, "shop/money.proto"), [
      "shop/currency.proto=shop/currency.proto:1",
    ]);

    await shell.write("shop/currency.proto", "enum Currency { EUR = 0; USD = 1; CHF = 2; }");
    await shell.done("produce t --schema DIR/order.proto", ORDER.replace("USD", "CHF"));
    assert.deepEqual(await referencesOf(node, "t-value"), [
      "shop/money.proto=shop/money.proto:2",
      "shop/currency.proto=shop/currency.proto:2",
    ]);
  }
});

Deno.test("cli schema: register plans the imported files, check needs them, and --reference takes their place", async () => {
  await using node = await startNode(REST_CONFIGS);
  await using shell = await shellFor(node, `http://127.0.0.1:${node.node.httpAddress!.port}`);
  const { stdout, stderr } = await shell.run("schema register a DIR/order.proto --dry-run");
  assert.match(stdout + stderr, /shop\/currency.proto[^]*shop\/money.proto[^]*\ta\t/);
  assert.match((await shell.run("schema check a DIR/order.proto")).stderr, /subject "shop\/currency.proto"/);
  assert.deepEqual(await node.rest.done("GET", "/subjects"), []);
  assert.equal(await shell.done("schema register a DIR/order.proto"), "3\n");
  assert.equal(await shell.done("schema register a DIR/order.proto"), "3\n");
  await shell.done("schema check a DIR/order.proto");

  await shell.done("schema register currency DIR/shop/currency.proto");
  await shell.done("schema register b DIR/order.proto --reference shop/currency.proto=currency:1");
  assert.deepEqual(await referencesOf(node, "shop/money.proto"), ["shop/currency.proto=currency:1"]);
});
