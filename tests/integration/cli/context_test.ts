/** A context reaches its cluster as the flags that it was set with do, from every directory. */

import assert from "node:assert/strict";
import { bootstrapOf, type BrokerProcess, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const directory = temporaryDirectory();
const elsewhere = temporaryDirectory();
const env = { HOME: directory, XDG_CONFIG_HOME: "" };
const password = String.raw` b0b "\ #`;

async function done(words: readonly string[], options: { cwd: string; env?: Record<string, string> }) {
  const { code, stdout, stderr } = await runSluice(words, {
    cwd: options.cwd,
    env: { ...env, ...options.env },
  });
  assert.equal(code, 0, `${words.join(" ")}: ${stderr}`);
  return stdout;
}

/** Sets a context, and then lists topics with it from another directory. */
async function reaches({ address }: BrokerProcess, ...flags: string[]): Promise<void> {
  await done(["context", "set", "here", "-b", bootstrapOf(address), ...flags], { cwd: directory });
  await done(["topic", "list"], { cwd: elsewhere });
}

Deno.writeTextFileSync(`${directory}/users.txt`, `admin:adm1n\nbob:${password}\n`);
Deno.writeTextFileSync(`${directory}/bob.txt`, `${password}\n`);
await done(["certificate", "localhost,127.0.0.1", "--client", "alice"], { cwd: directory });
const tls = ["--tls", `${directory}/certificates/localhost.pem`];
const users = ["--users", `${directory}/users.txt`];

Deno.test("context: relative certificate, CA and config file paths saved in a context still work from another directory", async () => {
  await using broker = await startBroker({ args: tls });
  await reaches(broker, "--cert", "certificates/alice.pem");
  await reaches(broker, "--cert", "certificates/alice.pem", "--ca", "certificates/ca.pem");
  const configs = ["security.protocol=SSL", "ssl.keystore.location=certificates/alice.pem"];
  Deno.writeTextFileSync(`${directory}/client.properties`, configs.join("\n"));
  await reaches(
    broker,
    "--config",
    "client.properties",
    "--set",
    "ssl.truststore.location=certificates/ca.pem",
  );
});

Deno.test("context: the user name is saved, and the password only if one was given", async () => {
  await using broker = await startBroker({ args: [...tls, ...users] });
  const bob = ["--user", "bob", "--ca", "certificates/ca.pem"];
  await reaches(broker, ...bob, "--password-file", "bob.txt");
  const set = ["context", "set", "here", "-b", bootstrapOf(broker.address), ...bob];
  const given = { SLUICE_PASSWORD: password };
  await done(set, { cwd: directory, env: given });
  await done(["topic", "list"], { cwd: elsewhere });

  await done(set, { cwd: directory });
  const { code, stderr } = await runSluice(["topic", "list"], { env });
  assert.equal(code, 2);
  assert.match(stderr, /missing password.*--password-file FILE or set SLUICE_PASSWORD/);
  await done(["topic", "list"], { cwd: elsewhere, env: given });

  // A shell would expand the name of this file.
  Deno.copyFileSync(`${directory}/bob.txt`, `${directory}/key $ring;`);
  const fromKeyring = (command: string) => ["--set", `sasl.password.command=${command}`];
  await done([...set, ...fromKeyring(`cat "${directory}/key $ring;"`)], { cwd: directory, env: given });
  assert.doesNotMatch(Deno.readTextFileSync(`${directory}/.config/sluice/here.properties`), /b0b/);
  await done(["topic", "list"], { cwd: elsewhere, env: { SLUICE_PASSWORD: "of another cluster" } });
  for (
    const [command, reason] of [
      ["cat absent", /sasl.password.command: the command failed with 1: .*absent/],
      ["no-such-program", /the command was not found/],
      ["true", /printed no password/],
      ["cat 'a", /balanced quotes/],
    ] as const
  ) assert.match((await runCommand(["topic", "list", ...fromKeyring(command)], { env })).stderr, reason);
});

Deno.test("context: a connection error names the context that supplied the address", async () => {
  await done(["context", "set", "away", "-b", "127.0.0.1:1"], { cwd: directory });
  const there = await runSluice(["topic", "list", "--timeout", "200ms"], { env });
  assert.equal(there.code, 3);
  assert.match(there.stderr, /The context "away" is in use: .*"sluice context remove away"/);
  const named = await runSluice(["topic", "list", "--timeout", "200ms", "-b", "127.0.0.1:1"], { env });
  assert.doesNotMatch(named.stderr, /context/);
  await done(["context", "remove", "away"], { cwd: directory });
});

Deno.test("context: set exits with 2 on a misspelled config or an unreadable password file", async () => {
  const set = ["context", "set", "wrong", "-b", "127.0.0.1:1"];
  const slip = await runSluice([...set, "--set", "security.protocl=SSL"], { env });
  assert.equal(slip.code, 2);
  assert.match(slip.stderr, /did you mean security\.protocol/);
  const missing = await runSluice([...set, "--user", "bob", "--password-file", "none.txt"], { env });
  assert.equal(missing.code, 2);
  assert.match(missing.stderr, /the password cannot be read from none\.txt/);
});

Deno.test("context: remove clears the saved current context only if that context is removed, regardless of SLUICE_CONTEXT", async () => {
  const home = temporaryDirectory();
  const run = (line: string, SLUICE_CONTEXT = "") =>
    done(["context", ...line.split(" ")], { cwd: home, env: { HOME: home, SLUICE_CONTEXT } });
  const saved = () => Deno.readTextFileSync(`${home}/.config/sluice/current`).trim();
  for (const name of ["a", "b"]) await run(`set ${name} -b 127.0.0.1:1`);
  await run("remove a", "a");
  assert.equal(saved(), "b");
  await run("remove b", "a");
  assert.equal(saved(), "");
});
