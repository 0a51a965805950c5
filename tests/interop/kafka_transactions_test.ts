// Kafka's own kafka-transactions, and `sluice transaction`, see and end what is open (KIP-664, KIP-98). Needs a JDK and
// Maven that can resolve Kafka's jars; without them Kafka's part is skipped.

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { javaProgram } from "../../scripts/testing/java.ts";
import { bootstrapOf, sharedBroker } from "../harness/broker.ts";
import { commands } from "../harness/command.ts";
import { kafkaTools } from "../harness/kafka_tools.ts";
import { openTransaction } from "../harness/open_transaction.ts";
import { createTopic, freshTopic, offsetOf } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { WireClient } from "../harness/wire.ts";
import { KAFKA_TOOLS } from "./tools/requirement.ts";

const tools = await kafkaTools();
// Only a broker that asks no coordinator lets in what hangs: as Kafka did before KIP-890.
const broker = sharedBroker({ configs: { "transaction.partition.verification.enable": false } });

const HOUR_MS = 3_600_000;
const driver = fileURLToPath(new URL("./Driver.java", import.meta.url));

/** Runs kafka-transactions once for each command, all in one JVM; gives the rows of what it printed, as cells. */
async function kafkaTransactions(classPath: string, commands: readonly string[]): Promise<string[][][]> {
  const jvm = await javaProgram(driver, classPath);
  const child = new Deno.Command("java", { args: jvm, stdin: "piped", stdout: "piped", stderr: "null" })
    .spawn();
  const writer = child.stdin.getWriter();
  for (const command of commands) {
    const words = ["--bootstrap-server", bootstrapOf(broker.address), ...command.split(" ")];
    await writer.write(
      new TextEncoder().encode(["org.apache.kafka.tools.TransactionsCommand", ...words].join("\t") + "\n"),
    );
  }
  await writer.close();
  const { stdout } = await child.output();
  return new TextDecoder().decode(stdout).trim().split("\n").map((answer, index) => {
    const [how, printed = ""] = answer.split(" ");
    const text = new TextDecoder().decode(Uint8Array.fromBase64(printed));
    assert.equal(how, "ok", `${commands[index]}: ${text}`);
    return text.trim().split("\n").map((line) => line.split("\t").map((cell) => cell.trim()));
  });
}

/** Leaves a transaction open: one that its coordinator knows, or one that hangs. */
async function leaveOpen(wire: WireClient, topic: string, transactionalId: string | null): Promise<string> {
  const timestamp = Date.now() - (transactionalId === null ? HOUR_MS : 0);
  return `${(await openTransaction(wire, topic, { transactionalId, timestamp })).producerId}`;
}

const committedEnd = (wire: WireClient, topic: string) =>
  offsetOf(wire, { topic }, -1, { isolationLevel: 1 });

const sluice = commands(broker, { group: "transaction", usesVariable: true }).output;

Deno.test("interop: the sluice transaction command finds and ends open and hanging transactions", async () => {
  using wire = await WireClient.connect(broker.address);
  const [topic, forgotten] = [freshTopic("open"), freshTopic("forgotten")];
  for (const name of [topic, forgotten]) await createTopic(wire, name);
  await leaveOpen(wire, topic, topic);
  const hanging = await leaveOpen(wire, forgotten, null);
  assert.match(await sluice("list --state ongoing"), new RegExp(`^${topic}\tOngoing\t`, "m"));
  const found = await sluice("list --hanging");
  assert.match(found, new RegExp(`^${forgotten}\t0\t0\t${hanging}\t`, "m"));
  assert.doesNotMatch(found, new RegExp(topic));
  assert.deepEqual([await committedEnd(wire, topic), await committedEnd(wire, forgotten)], [0, 0]);
  await sluice(["abort", topic]);
  await sluice("abort --hanging");
  assert.deepEqual([await committedEnd(wire, topic), await committedEnd(wire, forgotten)], [2, 2]);
  assert.equal(await sluice("list --hanging"), "");
});

requires(KAFKA_TOOLS).test({
  name: "interop: kafka-transactions finds and ends open and hanging transactions",
  fn: async () => {
    using wire = await WireClient.connect(broker.address);
    const [topic, forgotten] = [freshTopic("open"), freshTopic("forgotten")];
    for (const name of [topic, forgotten]) await createTopic(wire, name);
    const open = await leaveOpen(wire, topic, topic);
    const hanging = await leaveOpen(wire, forgotten, null);
    const [list, describe, producers, hang, , none] = await kafkaTransactions(tools!.classPath, [
      "list",
      `describe --transactional-id ${topic}`,
      `describe-producers --topic ${topic} --partition 0`,
      "find-hanging --broker-id 1",
      `abort --topic ${forgotten} --partition 0 --start-offset 0`,
      "find-hanging --broker-id 1",
      `forceTerminateTransaction --transactionalId ${topic}`,
    ]);
    assert.deepEqual(list!.find(([id]) => id === topic)?.slice(0, 4), [topic, "1", open, "Ongoing"]);
    const [coordinator, id, producerId, epoch, state, timeoutMs] = describe![1]!;
    assert.deepEqual([coordinator, id, producerId, epoch], ["1", topic, open, "0"]);
    assert.deepEqual([state, timeoutMs, describe![1]![8]], ["Ongoing", "600000", `${topic}-0`]);
    // Producer, epoch, coordinator epoch, last sequence, last time, where the transaction began.
    assert.deepEqual(producers![1]!.toSpliced(4, 1).slice(0, 5), [open, "0", "-1", "0", "0"]);
    assert.deepEqual(hang!.slice(1).map((row) => row.slice(0, 3)), [[forgotten, "0", hanging]]);
    assert.equal(none!.length, 1);
    assert.deepEqual([await committedEnd(wire, topic), await committedEnd(wire, forgotten)], [2, 2]);
  },
});
