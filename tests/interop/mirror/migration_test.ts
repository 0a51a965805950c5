/** Migrations from other implementations of the Kafka protocol. */

import assert from "node:assert/strict";
import { smallBroker, startRealKafka } from "../../../scripts/golden/real_kafka.ts";
import { parseAddresses } from "../../../src/common/platform/network/address.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { kafkaTools } from "../../harness/kafka_tools.ts";
import { commandsFor, CONFIGS } from "../../harness/mirror_commands.ts";
import { startNode } from "../../harness/node.ts";
import { DEBIAN_LIBRDKAFKA, KFAKE } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { OLD_RELEASES, startOldKafka, WITHOUT_TOPIC_IDS } from "../old_kafka/peer.ts";
import { KAFKA_TOOLS } from "../tools/requirement.ts";

const PATIENCE_MS = 120_000;
const tools = await kafkaTools();

async function runApplication(address: Address): Promise<void> {
  const args = [`${import.meta.dirname}/application.py`, bootstrapOf(address)];
  const { success, stderr } = await new Deno.Command("/usr/bin/python3", { args }).output();
  assert(success, new TextDecoder().decode(stderr));
}

/** Reads the ids as text, because JSON.parse would round those above 2^53. */
const producerIdsIn = (json: string) =>
  Array.from(json.matchAll(/"producerId": "?(\d+)/g), ([, id]) => id!).sort();

/** A backup of the source, restored into Sluice, has the same records and committed offsets. */
async function restoreFrom(address: Address): Promise<void> {
  const [url, dataDir] = [temporaryDirectory(), temporaryDirectory()];
  const atSource = commandsFor({ address }).done;
  await atSource(`backup create ${url}`);
  await commands(null).succeed(`backup restore ${url} --data-dir ${dataDir}`);
  await using restored = await startBroker({ dataDir });
  const linesOf = (text: string) => text.split("\n").sort();
  const reads = ["orders", "payments", "events"].map((topic) =>
    `consume ${topic} --from start --exit --format %p,%o,%T,%v\\n`
  );
  const groups = JSON.parse(await atSource("group list -o json")).map(({ groupId }: { groupId: string }) =>
    `group export ${groupId}`
  );
  assert.equal(groups.length, 2);
  for (const line of [...reads, ...groups, "config get retention.ms --topic orders"]) {
    assert.deepEqual(linesOf(await commandsFor(restored).done(line)), linesOf(await atSource(line)), line);
  }
}

/** Resolves with the ids of the two transactional producers, as the copied batches have them. */
async function migrateFrom(address: Address, beforeMirroring?: () => Promise<void>): Promise<string[]> {
  const atSource = commandsFor({ address }).done;
  await eventually(async () => void await atSource("topic list"), PATIENCE_MS);
  await atSource("topic create orders payments -p 1 -c retention.ms=-1");
  await atSource("topic create events -p 3");
  await atSource("produce orders", "a\nb\nc\n");
  await atSource("topic trim orders --before 1");
  for (const [partition, codec] of ["gzip", "lz4", "zstd"].entries()) {
    await atSource(
      `produce events --partition ${partition} --compression ${codec}`,
      `${codec}\n`.repeat(500),
    );
  }
  await runApplication(address);
  // kfake assigns producer ids above 2^53, and refuses to fetch the offsets of a new group.
  await atSource("produce payments --transaction", "own\n");
  await atSource("group reset audit --topic orders --to end");

  await beforeMirroring?.();

  await using target = await startNode({ ...CONFIGS, "mirror.sync.interval.ms": 2_000 });
  const { done } = commandsFor(target);
  await done(`mirror create m --source ${bootstrapOf(address)}`);
  await eventually(async () => {
    const verified: { records: number }[] = JSON.parse(await done("mirror verify m -o json"));
    assert.deepEqual(verified.map(({ records }) => records), [500, 500, 500, 2, 2]);
  }, PATIENCE_MS);
  await atSource("produce orders", "d\n");
  const { compared } = JSON.parse(await done("mirror promote m --yes --quiet-period 0 --wait 2m -o json"));
  assert.deepEqual(compared, { topics: 3, groups: 2, schemas: 0 });

  await done("produce orders", "e\n");
  assert.equal(await done("consume orders --group billing --exit"), "c\nd\ne\n");
  assert.equal(await done("consume payments --from start --exit --committed"), "commit\nown\n");
  assert.equal(
    await done("consume payments --from start --exit"),
    await atSource("consume payments --from start --exit"),
  );
  assert.match(await done("topic describe orders --all-configs"), /\tretention\.ms\t-1\t/);
  return producerIdsIn(await done("topic producers payments -o json"));
}

requires(DEBIAN_LIBRDKAFKA, KAFKA_TOOLS).test(
  "a mirror and a backup each bring records, transactions, configs and offsets from Apache Kafka",
  async () => {
    const kafka = await startRealKafka(tools!, { name: "mirror-source", properties: smallBroker });
    const address = { host: "127.0.0.1", port: kafka.port };
    await migrateFrom(address, () => restoreFrom(address)).finally(() => kafka.kill());
  },
);

requires(DEBIAN_LIBRDKAFKA, KFAKE).test(
  "a mirror migrates records, transactions, configs and offsets from kfake",
  async () => {
    const kfake = new Deno.Command(Deno.env.get("SLUICE_KFAKE")!, { stdin: "piped", stdout: "piped" })
      .spawn();
    const output = kfake.stdout.getReader();
    try {
      const addresses = new TextDecoder().decode((await output.read()).value).trim();
      const address = parseAddresses(addresses)[0]!;
      const written = await migrateFrom(address);
      assert.equal(written.length, 2);
      assert.deepEqual(
        producerIdsIn(await commandsFor({ address }).done("transaction list -o json")),
        written,
      );
    } finally {
      await kfake.stdin.close();
      await output.cancel();
      await kfake.status;
    }
  },
);

async function migrateOldFormats(address: Address): Promise<void> {
  const atSource = commandsFor({ address }).done;
  const topics = ["format-0.9.0", "format-0.10.2"];
  for (const topic of topics) {
    await atSource(
      `topic create ${topic} -c message.format.version=${
        topic.split("-")[1]
      } -c message.timestamp.difference.max.ms=86400000`,
    );
  }
  await using target = await startNode({ ...CONFIGS, "mirror.sync.interval.ms": 2_000 });
  const { run, done } = commandsFor(target);
  await atSource("produce replaced", "old\n");
  await done(`mirror create m --source ${bootstrapOf(address)} --topics format-*,replaced`);
  for (const topic of topics) {
    for (const codec of ["none", "gzip", "snappy", "lz4"]) {
      await atSource(`produce ${topic} --acks 1 -k : -z ${codec}`, "a:1\nb:2\nc:3\n");
    }
  }
  await eventually(async () => {
    const verified: { records: number }[] = JSON.parse(await done("mirror verify m -o json"));
    assert.deepEqual(verified.map(({ records }) => records), [12, 12, 1]);
  }, PATIENCE_MS);
  const promote = "mirror promote m --yes --quiet-period 0 --wait 2m -o json";
  assert.equal(JSON.parse(await done(`${promote} ${topics.join(" ")}`)).warnings, undefined);
  for (const topic of topics) {
    const consume = `consume ${topic} --exit --format json`;
    assert.equal(await done(consume), await atSource(consume));
    for (const side of ["before", "after"]) {
      assert.equal(await done(`config get message.timestamp.${side}.max.ms --topic ${topic}`), "86400000\n");
    }
  }

  await atSource("topic delete replaced");
  await eventually(async () => void await atSource("topic create replaced"), PATIENCE_MS);
  await atSource("produce replaced", "new\nnew\n");
  assert.match(
    (await run(promote)).stderr,
    /cannot promote .*replaced-0: the source has (a different|lost) record/,
  );
  assert.equal(await done("consume replaced --exit"), "old\n");
}

for (const release of OLD_RELEASES) {
  requires(DEBIAN_LIBRDKAFKA, KAFKA_TOOLS).test(
    `a mirror migrates records, transactions, configs and offsets from Kafka ${release} with ZooKeeper`,
    async () => {
      await using kafka = await startOldKafka(release);
      await migrateFrom(kafka.address);
    },
  );

  requires(KAFKA_TOOLS).test(
    `a mirror migrates old message formats from Kafka ${release} without topic ids, and notices a recreated topic`,
    async () => {
      await using kafka = await startOldKafka(release, WITHOUT_TOPIC_IDS);
      await migrateOldFormats(kafka.address);
    },
  );
}
