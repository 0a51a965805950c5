/** A command never mixes the connection settings of two clusters in silence. */

import assert from "node:assert/strict";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

Deno.test("when --context and environment variables name different clusters, the context wins or a warning is printed", async (t) => {
  await using production = await startNode(REST_CONFIGS);
  await using test = await startNode(REST_CONFIGS);
  const home = temporaryDirectory();
  const run = commands(null, { env: { XDG_CONFIG_HOME: home } }).run;
  const SLUICE_BOOTSTRAP = bootstrapOf(production.address);
  const SLUICE_REGISTRY = `http://127.0.0.1:${production.node.httpAddress!.port}`;
  const [file, SLUICE_CONTEXT] = [`${home}/client.properties`, "test"];
  Deno.writeTextFileSync(file, `bootstrap.servers=${SLUICE_BOOTSTRAP}\n`);
  const brokers = `bootstrap.servers=${bootstrapOf(test.address)}\n`;
  Deno.mkdirSync(`${home}/sluice`);
  const save = (name: string, text: string) => Deno.writeTextFileSync(`${home}/sluice/${name}`, text);
  save("test.properties", `${brokers}schema.registry.url=http://127.0.0.1:${test.node.httpAddress!.port}`);
  save("current", "test");
  const fill = async () => {
    await run("topic create kept --if-not-exists", { env: { SLUICE_BOOTSTRAP } });
    await production.rest.done("POST", "/subjects/kept-value/versions", { schema: '"int"' });
  };

  await t.step(
    "--context overrides SLUICE_REGISTRY with a warning, and leaves that registry unchanged",
    async () => {
      await fill();
      const env = { SLUICE_BOOTSTRAP, SLUICE_REGISTRY };
      const { code, stderr } = await run("apply - --context test --prune --yes", { env, input: "schemas:" });
      assert.deepEqual(await production.rest.done("GET", "/subjects"), ["kept-value"]);
      assert.equal(code, 0, stderr);
      assert.match(stderr, /warning: the context "test" overrides SLUICE_REGISTRY/);
    },
  );

  for (
    const [env, read] of [
      [{ SLUICE_CONTEXT, SLUICE_BOOTSTRAP }, "topic list"],
      [{ SLUICE_CONTEXT, SLUICE_CLIENT_CONFIG: file }, "topic list"],
      [{ SLUICE_BOOTSTRAP: bootstrapOf(test.address), SLUICE_CLIENT_CONFIG: file }, "topic list"],
      [{ SLUICE_CONTEXT, SLUICE_REGISTRY }, "schema list"],
      [{ SLUICE_REGISTRY }, "export --only schemas"],
    ] as const
  ) {
    await t.step(
      `with conflicting connection settings from ${
        Object.keys(env).join(" and ")
      }, ${read} prints one override warning`,
      async () => {
        await fill();
        const { stdout, stderr } = await run(read, { env });
        assert.match(stdout, /kept/);
        assert.equal(stderr.match(/warning: SLUICE_\w+ overrides/g)?.length, 1, stderr);
      },
    );
  }

  await t.step(
    "SLUICE_CONTEXT and SLUICE_BOOTSTRAP naming the same cluster cause no conflict warning, and -b overrides both",
    async () => {
      const same = { SLUICE_CONTEXT, SLUICE_BOOTSTRAP: bootstrapOf(test.address) };
      assert.equal((await run("topic list", { env: same })).stderr, "");
      await fill();
      assert.equal((await run(`topic delete kept -b ${SLUICE_BOOTSTRAP}`, { env: same })).code, 0);
    },
  );
});
