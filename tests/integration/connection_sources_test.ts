/** A command never mixes the connection settings of two clusters in silence. */

import assert from "node:assert/strict";
import { jaasOfUser } from "../../src/cli/shared/connection/login.ts";
import { bootstrapOf, temporaryDirectory } from "../harness/broker.ts";
import { runCommand } from "../harness/command.ts";
import { startRestNode } from "../harness/rest.ts";

Deno.test("variables that are left over from another cluster destroy nothing there", async (t) => {
  await using production = await startRestNode();
  await using test = await startRestNode();
  const home = temporaryDirectory();
  const run = (line: string, env: Record<string, string> = {}, input = "") =>
    runCommand(line.split(" "), { env: { XDG_CONFIG_HOME: home, ...env }, input });
  const SLUICE_BOOTSTRAP = bootstrapOf(production.address);
  const SLUICE_REGISTRY = `http://127.0.0.1:${production.node.httpAddress!.port}`;
  const [file, SLUICE_CONTEXT] = [`${home}/client.properties`, "test"];
  Deno.writeTextFileSync(file, `bootstrap.servers=${SLUICE_BOOTSTRAP}\n`);
  const brokers = `bootstrap.servers=${bootstrapOf(test.address)}\n`;
  Deno.mkdirSync(`${home}/sluice`);
  const save = (name: string, text: string) => Deno.writeTextFileSync(`${home}/sluice/${name}`, text);
  save("login.properties", `${brokers}sasl.jaas.config=${jaasOfUser("bob")}`);
  save("test.properties", `${brokers}schema.registry.url=http://127.0.0.1:${test.node.httpAddress!.port}`);
  save("current", "test");
  const fill = async () => {
    await run("topic create kept --if-not-exists", { SLUICE_BOOTSTRAP });
    await production.rest.done("POST", "/subjects/kept-value/versions", { schema: '"int"' });
  };

  await t.step("--context takes no registry from a variable", async () => {
    await fill();
    const env = { SLUICE_BOOTSTRAP, SLUICE_REGISTRY };
    const { code, stderr } = await run("apply - --context test --prune --yes", env, "schemas:");
    assert.deepEqual(await production.rest.done("GET", "/subjects"), ["kept-value"]);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /warning: SLUICE_REGISTRY is ignored/);
  });

  await t.step("--context does not send the password of the cluster that variables name", async () => {
    const { stderr } = await run("topic list --context login", { SLUICE_BOOTSTRAP, SLUICE_PASSWORD: "x" });
    assert.match(stderr, /missing password.*--password-file FILE\n/);
  });

  for (
    const [env, read, destroy] of [
      [{ SLUICE_CONTEXT, SLUICE_BOOTSTRAP }, "topic list", "topic delete kept"],
      [{ SLUICE_CONTEXT, SLUICE_CLIENT_CONFIG: file }, "topic list", "apply - --prune --yes"],
      [
        { SLUICE_BOOTSTRAP: bootstrapOf(test.address), SLUICE_CLIENT_CONFIG: file },
        "topic list",
        "topic delete kept",
      ],
      [{ SLUICE_CONTEXT, SLUICE_REGISTRY }, "schema list", "schema delete kept-value"],
      [{ SLUICE_REGISTRY }, "export --only schemas", "apply - --prune --yes"],
    ] as const
  ) {
    await t.step(`${Object.keys(env).join(" and ")}: ${read} warns, and ${destroy} fails`, async () => {
      await fill();
      const refused = await run(destroy, env, "topics:\nschemas:");
      assert.equal(refused.code, 2, refused.stderr);
      assert.match(refused.stderr, /nothing was changed/);
      const { stdout, stderr } = await run(read, env);
      assert.match(stdout, /kept/);
      assert.equal(stderr.match(/warning: SLUICE_\w+ overrides/g)?.length, 1, stderr);
    });
  }

  await t.step("variables that agree, and flags, are no conflict", async () => {
    const same = { SLUICE_CONTEXT, SLUICE_BOOTSTRAP: bootstrapOf(test.address) };
    assert.equal((await run("topic list", same)).stderr, "");
    await fill();
    assert.equal((await run(`topic delete kept -b ${SLUICE_BOOTSTRAP}`, same)).code, 0);
  });
});
