/** Commands for people who look after a cluster: names for clusters, configs, positions to keep, a look for trouble. */

import assert from "node:assert/strict";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { freshTopic } from "../../harness/requests.ts";

const shared = sharedBroker();
const home = temporaryDirectory();

/** Runs a command that must do well, in a home directory of the test's own, and gives what it prints. */
const done = commands(null, { isProcess: true, env: { HOME: home, XDG_CONFIG_HOME: "" } }).output;

Deno.test({
  name: "after context set, commands use that context until another context is selected",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    await done(["context", "set", "trial", "-b", bootstrapOf(shared.address)]);
    const topic = freshTopic();
    await done(["produce", topic], "one\ntwo\n");
    assert.equal(await done(["consume", topic, "--exit"]), "one\ntwo\n");
    const settings = `${home}/.config/sluice/trial.properties`;
    assert.equal(Deno.statSync(settings).mode! & 0o777, 0o600, "only its owner reads it");
    const [only] = JSON.parse(await done(["context", "list", "-o", "json"]));
    assert.deepEqual(only, { name: "trial", isCurrent: true, bootstrap: bootstrapOf(shared.address) });

    // The broker that was named is gone, another one that was seen is there.
    const named = Deno.readTextFileSync(settings);
    Deno.writeTextFileSync(settings, "bootstrap.servers=127.0.0.1:1\n");
    assert.match(await done(["topic", "list"]), new RegExp(`^${topic}\t`, "m"));
    Deno.writeTextFileSync(settings, named);

    const listed = await done(["topic", "list", "--heads"]);
    assert.match(listed, /^TOPIC\tPARTITIONS\tREPLICAS\tUNDER-REPLICATED\n/);
    const described = await done(["topic", "describe", topic, "--all-configs"]);
    assert.match(described, new RegExp(`^${topic}\tcleanup\\.policy\tdelete\t`, "m"));

    const access = `${home}/client.properties`;
    Deno.writeTextFileSync(access, `bootstrap.servers=${bootstrapOf(shared.address)}\n`);
    const another = freshTopic();
    await done(["topic", "create", another, "--config", access, "--config", "retention.ms=1h"]);
    await done(["topic", "alter", another, "-c", "segment.ms=1h", "--config", access]);
    assert.equal(
      await done(["config", "get", "retention.ms", "--topic", another, "--config", access]),
      "3600000\n",
    );

    const file = `${home}/lines`;
    Deno.writeTextFileSync(file, "1\n2\n3\n4\n");
    const slowly = ["produce", topic, "-f", file, "--rate", "4", "-b", bootstrapOf(shared.address)];
    const { stderr } = await runCommand(slowly, { isTerminal: true });
    // A timer draws the line, so it can show any point of the input. Each value has one byte.
    const [, stored, bytes] = /(\d) records stored, ([1-4]) B \(100%\) read/.exec(stderr) ?? [];
    assert(Number(stored) <= Number(bytes), stderr);
    assert.match(stderr, /4 records stored\n$/);

    await done(["config", "set", "retention.ms=7d", "--topic", topic]);
    assert.equal(await done(["config", "get", "retention.ms", "--topic", topic]), "604800000\n");
    assert.match(await done(["config", "list", "--topic", topic]), /^retention\.ms\t604800000\ttopic$/m);
    await done(["config", "set", "retention.ms", "--topic", topic]);
    assert.doesNotMatch(await done(["config", "list", "--topic", topic]), /^retention\.ms/m);

    await done(["config", "set", "log.retention.ms=7d", "--all-brokers"]);
    assert.equal(await done(["config", "get", "log.retention.ms", "--broker", "1"]), "604800000\n");

    await done(["consume", topic, "--group", topic, "--exit"]);
    const positions = await done(["group", "export", topic]);
    await done(["group", "delete", topic]);
    await done(["group", "import"], positions);
    assert.equal(await done(["group", "export", topic]), positions);

    const rows = JSON.parse(
      await done(["bench", topic, "--duration", "300ms", "--rate", "100", "-o", "json"]),
    );
    assert.deepEqual(rows.map((row: { side: string }) => row.side), ["written", "read"]);
    assert.equal(rows[0].records, rows[1].records);
    assert(rows[0].records > 0 && rows[0].p50Ms > 0);

    const bundle = `${home}/bundle.json`;
    assert.match(
      await done(["doctor", "--bundle", bundle]),
      /^ok +broker \d+: it responds at its advertised address /m,
    );
    const { topics, groups } = JSON.parse(Deno.readTextFileSync(bundle));
    assert(topics.some((one: { name: string }) => one.name === topic));
    assert(groups.some((one: { groupId: string }) => one.groupId === topic));
  },
});
