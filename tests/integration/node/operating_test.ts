/** A node in the places where people run it, and the commands that look after it. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { bootstrapOf, type BrokerProcess, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { eventually } from "../../harness/eventually.ts";
import { programs } from "../../harness/runtimes.ts";
import { patient, runSluice, sluiceProgram } from "../../harness/sluice_command.ts";
import { updateFeatures } from "../../../src/common/protocol/messages/57_update_features.ts";
import { commands } from "../../harness/command.ts";

function commandsFor({ address }: BrokerProcess) {
  return commands({ address }, { isProcess: true }).run;
}

// A shell sets the variable _ to the program that it starts.
for (
  const [name, program, prefix] of [
    ["the program", sluiceProgram(), ["nohup"]],
    ["the package on Node", programs["node"]!, ["env", "_=/usr/bin/nohup", "nohup"]],
  ] as const
) {
  Deno.test(`${name} started with nohup ignores SIGHUP and keeps serving`, async () => {
    await using broker = await startBroker({ program, prefix });
    broker.signal("SIGHUP");
    await eventually(() => assert.match(broker.stderr, /ignoring SIGHUP/));
    assert.equal((await commandsFor(broker)("topic list")).code, 0);
  });
}

Deno.test("a consume command started with nohup keeps printing records after SIGHUP", async () => {
  await using broker = await startBroker();
  const produce = (input: string) =>
    runSluice(["produce", "t", "-b", bootstrapOf(broker.address)], { input });
  await produce("first\n");
  const words = ["consume", "t", "--from", "start", "-n", "2", "-b", bootstrapOf(broker.address)];
  const child = new Deno.Command("nohup", {
    args: [...sluiceProgram(), ...patient(words)],
    stdin: "null",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  let printed = "";
  for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
    if (printed === "") {
      child.kill("SIGHUP");
      await produce("second\n");
    }
    printed += text;
  }
  assert.deepEqual([printed, (await child.status).code], ["first\nsecond\n", 0]);
});

Deno.test("a broker without nohup shuts down cleanly when its terminal closes", async () => {
  await using broker = await startBroker({ prefix: ["env", "--default-signal=HUP", "_=sluice"] });
  broker.signal("SIGHUP");
  assert.equal((await broker.ended).code, 0);
});

Deno.test("a systemd reload applies a changed config file and refuses an invalid file, without ending the broker process", async () => {
  const file = `${temporaryDirectory()}/server.properties`;
  Deno.writeTextFileSync(file, "num.partitions=1\n");
  await using broker = await startBroker({
    prefix: ["env", `NOTIFY_SOCKET=${file}.none`],
    args: ["--config", file],
  });
  const reload = async (text: string, said: RegExp) => {
    Deno.writeTextFileSync(file, text);
    broker.signal("SIGHUP");
    await eventually(() => assert.match(broker.stderr, said));
  };
  await reload("num.partitions=1\n", /no config has changed/);
  await reload("num.partitions=many\n", /reload refused.*num.partitions/);
  assert.equal((await commandsFor(broker)("topic create kept")).code, 0);
  await reload("num.partitions=3\nnew.name=1\n", /stopped.*new.name: unknown config/s);
  assert.equal((await commandsFor(broker)("topic create later")).code, 0);
  assert.match((await commandsFor(broker)("topic list")).stdout, /^kept\t1\t.*\nlater\t3\t/);
  broker.signal("SIGTERM");
  assert.equal((await broker.ended).code, 0);
});

Deno.test("the users of the JAAS file in KAFKA_OPTS can authenticate", async () => {
  const file = `${temporaryDirectory()}/logins.conf`;
  Deno.writeTextFileSync(
    file,
    'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="a;{word}"; };',
  );
  await using broker = await startBroker({
    prefix: ["env", `KAFKA_OPTS=-Xmx1G -Djava.security.auth.login.config=${file}`],
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT",
      "sasl.enabled.mechanisms": "PLAIN",
    },
  });
  const words = [
    "topic",
    "list",
    "--user",
    "ann",
    "--set",
    "sasl.mechanism=PLAIN",
    "-b",
    bootstrapOf(broker.address),
  ];
  const good = await runSluice(words, { env: { SLUICE_PASSWORD: "a;{word}" } });
  assert.equal(good.code, 0, good.stderr);
  assert.notEqual((await runSluice(words, { env: { SLUICE_PASSWORD: "other" } })).code, 0);
});

Deno.test("a stream application deployed on a broker runs although the broker's advertised port differs from its listening port", async () => {
  const [port, outside] = [freePort(), freePort()];
  const direct = freePort();
  await using broker = await startBroker({
    listensAsConfigured: true,
    configs: {
      "listeners": `DIRECT://127.0.0.1:${direct},MAPPED://127.0.0.1:${port}`,
      "advertised.listeners": `MAPPED://127.0.0.9:${outside}`,
      "listener.security.protocol.map": "DIRECT:PLAINTEXT,MAPPED:PLAINTEXT",
      "inter.broker.listener.name": "MAPPED",
      "stream.deploy.enable": true,
    },
  });
  const file = `${temporaryDirectory()}/copy.ts`;
  Deno.writeTextFileSync(file, 'import { stream } from "sluice/stream"; stream("in").to("out");');
  const run = commandsFor(broker);
  await run("topic create in out");
  assert.deepEqual(await run(`stream deploy ${file}`), { code: 0, stdout: "", stderr: "" });
  assert.match((await run("stream list")).stdout, /^copy\s+running/m);
});

Deno.test("cluster upgrade raises feature levels to the highest that the brokers support, or to a given level", async () => {
  await using broker = await startBroker();
  using cluster = clientOf([broker.address]);
  const featureUpdates = ["group.version", "transaction.version"]
    .map((feature) => ({ feature, maxVersionLevel: 0, upgradeType: 2 }));
  assert.equal((await cluster.sendToAny(updateFeatures, { featureUpdates })).errorCode, 0);
  const run = commandsFor(broker);
  const json = async (line: string) => JSON.parse((await run(`${line} -o json`)).stdout);
  const [group, transaction] = [
    { name: "group.version", from: 0, to: 1 },
    { name: "transaction.version", from: 0, to: 2 },
  ];
  await eventually(async () =>
    assert.deepEqual(await json("cluster upgrade --dry-run"), [group, transaction])
  );
  assert.deepEqual(await json("cluster upgrade transaction.version=1"), [{ ...transaction, to: 1 }]);
  assert.match(
    (await run("cluster upgrade group.version=7")).stderr,
    /invalid feature level in "group.version=7"; expected a level between 0 \(current\) and 1 \(highest/,
  );
  assert.match((await run("cluster upgrade groups")).stderr, /unknown feature "groups"/);
  assert.equal((await run("cluster upgrade")).code, 0);
  await eventually(async () =>
    assert.match((await run("cluster features")).stdout, /transaction\.version\s+2\s+2/)
  );
  assert.deepEqual(await json("cluster upgrade"), []);
});

Deno.test("cluster log-level shows and sets a broker's log level, and info messages are no longer logged at level warning", async () => {
  await using broker = await startBroker();
  const run = commandsFor(broker);
  assert.match((await run("cluster log-level")).stdout, /1\s+info\n$/);
  assert.match((await run("cluster log-level warning --broker 1")).stdout, /1\s+warning\n$/);
  assert.match(
    (await run("cluster log-level debug --broker 2")).stderr,
    /broker 2 is not running; the running brokers are 1/,
  );
  assert.doesNotMatch((await broker.stop()).stderr, /"stopping"/);
});

Deno.test("doctor reports a partition directory with the -stray suffix in the data directory", async () => {
  await using broker = await startBroker();
  const name = `orders-0.${"a".repeat(32)}-stray`;
  Deno.mkdirSync(`${broker.dataDir}/${name}`);
  const { stdout } = await commandsFor(broker)("doctor");
  assert.match(stdout, new RegExp(`^note +stray folders of broker 1: .* in ${name}$`, "m"));
});

Deno.test("with a nonexistent TMPDIR, broker --ephemeral and demo exit with 1 and name the directory, without a stack trace", async () => {
  const env = { TMPDIR: `${temporaryDirectory()}/missing` };
  for (const line of ["broker --ephemeral --listen 127.0.0.1:0 --http off", "demo --http 127.0.0.1:0"]) {
    const { code, stderr } = await runSluice(line.split(" "), { env });
    assert.match(stderr, /create a temporary directory \(set TMPDIR.*\) in \S+missing: ENOENT.*\n$/);
    assert.equal(code, 1);
  }
});
