/** The commands against a broker, each as a process of its own, as people and scripts run them. */

import assert from "node:assert/strict";
import { bootstrapOf, sharedBroker, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { freshTopic } from "../../harness/requests.ts";
import { runSluice, spawnCommand } from "../../harness/sluice_command.ts";

const shared = sharedBroker();

const sluice = commands(shared, { usesVariable: true, isProcess: true }).run;

/** Runs a command that must do well and gives what it prints. */
async function done(words: readonly string[], input?: string): Promise<string> {
  const { code, stdout, stderr } = await sluice(words, input);
  assert.equal(code, 0, `${words.join(" ")}: ${stderr}`);
  assert.equal(stderr, "", words.join(" "));
  return stdout;
}

function integration(name: string, fn: () => Promise<void>): void {
  Deno.test({ name: `cli: ${name}`, fn, sanitizeOps: false, sanitizeResources: false });
}

integration("consume returns the produced records byte for byte and in order", async () => {
  const topic = freshTopic();
  const lines = Array.from({ length: 20_000 }, (_, index) => `line ${index} \u00e9\u{1F600}`).join("\n") +
    "\n";
  await done(["produce", topic], lines);
  assert.equal(await done(["consume", topic, "--exit"]), lines);
});

integration(
  "piping consume into produce copies all records to a topic with fewer partitions, repartitioned by key",
  async () => {
    const [from, to] = [freshTopic("from"), freshTopic("to")];
    await done(["topic", "create", from, "--partitions", "5"]);
    await done(["topic", "create", to, "--partitions", "2"]);
    const lines = Array.from({ length: 100 }, (_, index) => `${index}:value ${index}`);
    await done(["produce", from, "-k", ":"], lines.join("\n"));
    const { code, stderr } = await sluice(
      ["produce", to, "--format", "json"],
      await done(["consume", from, "--format", "json", "--exit"]),
    );
    assert.equal(code, 0, stderr);
    assert.equal(stderr, "");
    const direct = freshTopic("direct");
    await done(["topic", "create", direct, "--partitions", "2"]);
    await done(["produce", direct, "-k", ":"], lines.join("\n"));
    const placesIn = async (topic: string) =>
      (await done(["consume", topic, "--exit", "--format", "%k:%p"])).split("\n").toSorted();
    assert.deepEqual(await placesIn(to), await placesIn(direct), "each key is where its later records go");
    const copied = await done(["consume", to, "--exit", "--format", "%k:%v"]);
    assert.deepEqual(copied.trim().split("\n").toSorted(), lines.toSorted());
  },
);

integration(
  "produce and consume round-trip records with gzip, snappy, lz4 and zstd compression",
  async () => {
    for (const codec of ["gzip", "snappy", "lz4", "zstd"]) {
      const topic = freshTopic(codec);
      const lines = Array.from({ length: 500 }, (_, index) => `${codec} ${index}\n`).join("");
      await done(["produce", topic, "-z", codec], lines);
      assert.equal(await done(["consume", topic, "--exit"]), lines);
    }
  },
);

integration("produce stores its records with --acks all, 1 and 0", async () => {
  for (const acks of ["all", "1", "0"]) {
    const topic = freshTopic("acks");
    await done(["topic", "create", topic]);
    await done(["produce", topic, "--acks", acks], "a\nb\n");
    assert.equal(await done(["consume", topic, "--from", "start", "-n", "2"]), "a\nb\n");
  }
});

integration(
  "piping consume into produce preserves keys, headers, timestamps, tombstones and binary data",
  async () => {
    const [from, to] = [freshTopic(), freshTopic()];
    const records = [
      `{"key":"k","value":"v","headers":{"h":"x"},"timestamp":1767225600000}`,
      `{"key":"k","value":null,"timestamp":1767225600001}`,
      `{"keyBase64":"/wA=","valueBase64":"gIA=","timestamp":1767225600002}`,
    ];
    await done(["topic", "create", from, to, "-c", "retention.ms=-1"]);
    await done(["produce", from, "--format", "json"], records.join("\n"));
    const printed = await done(["consume", from, "--exit", "--format", "json"]);
    await done(["produce", to, "--format", "json"], printed);
    const copied = await done(["consume", to, "--exit", "--format", "json"]);
    assert.equal(copied, printed.replaceAll(from, to));
    assert.equal(copied.trim().split("\n").length, 3);
  },
);

integration(
  "the topic commands create, alter, delete records from and delete a topic, and list and describe show the changes",
  async () => {
    const topic = freshTopic();
    await done(["topic", "create", topic, "-p", "2", "-c", "retention.ms=1m"]);
    const listed = await done(["topic", "list"]);
    assert.ok(listed.split("\n").includes(`${topic}\t2\t1\t0`), listed);
    await done(["produce", topic, "-p", "1"], "a\nb\nc\n");
    const partitions = (await done(["topic", "describe", topic])).trim().split("\n").map((one) =>
      one.split("\t")
    );
    assert.deepEqual(partitions.map((one) => one.slice(0, 2)), [[topic, "0"], [topic, "1"]]);
    assert.deepEqual(partitions.map((one) => one.slice(5, 7)), [["0", "0"], ["0", "3"]]);
    assert.ok(Number(partitions[1]![7]) > 0, "a size");

    await done(["topic", "alter", topic, "-p", "3", "-c", "max.message.bytes=2KiB", "-d", "retention.ms"]);
    const [described] = JSON.parse(await done(["topic", "describe", topic, "-o", "json"]));
    assert.equal(described.partitions.length, 3);
    assert.deepEqual(described.configs, [{ name: "max.message.bytes", value: "2048", source: "topic" }]);

    assert.equal(await done(["topic", "trim", topic, "--before", "2", "--partition", "1"]), "1\t2\t2\t3\n");
    assert.equal(await done(["consume", topic, "--exit"]), "c\n");
    await done(["topic", "delete", topic]);
    assert.ok(!(await done(["topic", "list"])).includes(topic));
    const gone = await sluice(["topic", "describe", topic]);
    assert.equal(gone.code, 1);
    assert.match(gone.stderr, new RegExp(`topic "${topic}": there is no such topic`));
  },
);

integration("a broker error is printed with its reason, and the exit code is 1", async () => {
  const topic = freshTopic();
  await done(["topic", "create", topic, "-c", "cleanup.policy=compact"]);
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [["topic", "create", topic], /TOPIC_ALREADY_EXISTS/],
    [["topic", "create", "not a name"], /INVALID_TOPIC_EXCEPTION/],
    [["topic", "create", freshTopic(), "-r", "3"], /INVALID_REPLICATION_FACTOR/],
    [["topic", "create", freshTopic(), "-c", "retention.msec=1"], /retention\.msec/],
    [["topic", "alter", topic, "-c", "nosuch.config=1"], /nosuch\.config/],
    [["topic", "delete", freshTopic()], /there is no such topic/],
    [["topic", "trim", topic, "--before", "0"], /only if its cleanup.policy includes delete/],
    [["produce", "not a name"], /expected up to 249 ASCII letters/],
    [["config", "set", "log.dirs=elsewhere", "--broker", "1"], /broker 1: .*\[log\.dirs\]/],
    [["acl", "add", "alice", "read", `topic:${topic}`], /no authorizer/],
  ];
  for (const [words, wanted] of cases) {
    const { code, stdout, stderr } = await sluice(words);
    assert.equal(code, 1, `${words.join(" ")}: ${stderr}`);
    assert.equal(stdout, "");
    assert.match(stderr, wanted);
    assert.match(stderr, new RegExp(`^sluice ${words.slice(0, words[0] === "produce" ? 1 : 2).join(" ")}: `));
    assert.doesNotMatch(stderr, /^\s+at /m, "no stack trace");
  }
  const keyless = await sluice(["produce", topic], "no key\n");
  assert.equal(keyless.code, 1);
  assert.match(keyless.stderr, /INVALID_RECORD/);
});

integration(
  "produce splits batches that exceed the topic's max.message.bytes, and all records are stored",
  async () => {
    const topic = freshTopic();
    await done(["topic", "create", topic, "-c", "max.message.bytes=1000"]);
    const lines = Array.from({ length: 1000 }, (_, index) => `line ${index}\n`).join("");
    await done(["produce", topic], lines);
    assert.equal(await done(["consume", topic, "--exit"]), lines);
  },
);

integration(
  "on Ctrl-C, a consume that is waiting for new records has printed all received records and exits with 130",
  async () => {
    const topic = freshTopic();
    await done(["topic", "create", topic]);
    const child = spawnCommand(["consume", topic, "--from", "start", "-b", bootstrapOf(shared.address)]);
    const reader = child.stdout.getReader();
    await done(["produce", topic], "one\ntwo\n");
    let printed = "";
    while (printed.length < 8) printed += new TextDecoder().decode((await reader.read()).value);
    child.kill("SIGINT");
    assert.equal((await child.status).code, 130);
    assert.equal(printed, "one\ntwo\n");
    await reader.cancel();
    await child.stderr.cancel();
    await child.stdin.close();
  },
);

integration("on Ctrl-C, produce stores the input read so far and exits with 130", async () => {
  const topic = freshTopic();
  await done(["topic", "create", topic]);
  const child = spawnCommand(["produce", topic, "-b", bootstrapOf(shared.address)]);
  const writer = child.stdin.getWriter();
  await writer.write(new TextEncoder().encode("one\ntwo\nhalf a li"));
  const seen = await sluice(["consume", topic, "--from", "start", "-n", "2"]);
  assert.equal(seen.stdout, "one\ntwo\n");
  child.kill("SIGINT");
  const { code, stderr } = await child.output();
  assert.equal(code, 130, new TextDecoder().decode(stderr));
  assert.equal(await done(["consume", topic, "--exit"]), "one\ntwo\n");
  await writer.close().catch(() => {});
});

integration(
  "consume exits with 0 and prints no error when its output pipe is closed early, as by head",
  async () => {
    const topic = freshTopic();
    await done(["produce", topic], "x".repeat(99).concat("\n").repeat(50_000));
    const child = spawnCommand(["consume", topic, "--exit", "-b", bootstrapOf(shared.address)]);
    const reader = child.stdout.getReader();
    await reader.read();
    await reader.cancel();
    const { code } = await child.status;
    assert.equal(await new Response(child.stderr).text(), "");
    assert.equal(code, 0);
    await child.stdin.close();
  },
);

integration(
  "topic list, topic create, produce and consume exit with 3 and print the address if the cluster is unreachable",
  async () => {
    const nowhere = ["-b", "127.0.0.1:1", "--timeout", "10ms"];
    for (const words of [["topic", "list"], ["consume", "t"], ["produce", "t"], ["topic", "create", "t"]]) {
      const { code, stdout, stderr } = await runSluice([...words, ...nowhere], { input: "a\n" });
      assert.equal(code, 3, words.join(" "));
      assert.equal(stdout, "");
      assert.match(stderr, /no broker can be reached at 127\.0\.0\.1:1 .*\nIs a broker running there\?/);
    }
  },
);

integration("produce continues after a broker restart, without duplicates", async () => {
  await using broker = await startBroker();
  const topic = freshTopic();
  const bootstrap = ["-b", bootstrapOf(broker.address)];
  // Reading a topic that is there waits for its first record: only then does produce stand on its own.
  assert.equal((await runSluice(["topic", "create", topic, ...bootstrap])).code, 0);
  const child = spawnCommand(["produce", topic, ...bootstrap]);
  const writer = child.stdin.getWriter();
  const lines = Array.from({ length: 30_000 }, (_, index) => `${index}\n`);
  const send = (from: number, to: number) =>
    writer.write(new TextEncoder().encode(lines.slice(from, to).join("")));
  await send(0, 10_000);
  const first = await runSluice(["consume", topic, "--from", "start", "-n", "1", ...bootstrap]);
  assert.equal(first.stdout, lines[0], first.stderr);
  const restarted = broker.restart();
  await send(10_000, 20_000);
  await restarted;
  await send(20_000, 30_000);
  await writer.close();
  const { code, stderr } = await child.output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
  const { stdout } = await runSluice(["consume", topic, "--exit", ...bootstrap]);
  assert.equal(stdout, lines.join(""));
});

integration(
  "commands exit with 3 and report the broker and its advertised address if that address is unreachable",
  async () => {
    await using broker = await startBroker({ args: ["--advertise", "127.0.0.1:1"] });
    for (const words of [["group", "list"], ["config", "list", "--broker", "1"], ["schema", "list"]]) {
      const { code, stderr } = await runSluice([...words, "-b", bootstrapOf(broker.address)]);
      assert.equal(code, 3, stderr);
      assert.match(
        stderr,
        /broker 1 cannot be reached at its advertised address .*:1: .*\n.*--advertise/,
      );
    }
  },
);

integration(
  "an ephemeral broker starts although log.dirs is set globally, and does not touch that directory",
  async () => {
    const cwd = temporaryDirectory();
    const place = ["--listen", "127.0.0.1:0", "--http", "off"];
    const broker = spawnCommand(["broker", "--ephemeral", "--set", "log.dirs=data", ...place], {}, cwd);
    const stderr = new Response(broker.stderr).text();
    const { value: ready } = await broker.stdout.pipeThrough(new TextDecoderStream()).getReader().read();
    if (ready !== undefined) broker.kill("SIGTERM");
    assert.equal((await broker.status).code, 0, await stderr);
    assert.match(ready ?? "", /serves on 127\.0\.0\.1/);
    assert.deepEqual([...Deno.readDirSync(cwd)], []);
    await broker.stdin.close();
  },
);
