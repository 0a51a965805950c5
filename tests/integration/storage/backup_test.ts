/** `sluice backup` with real brokers and a directory. Its consistency under load is tested in tests/scenarios. */

import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Producer } from "../../../src/client/producer/producer.ts";
import { Transaction } from "../../../src/client/transactions/transaction.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetForLeaderEpoch } from "../../../src/common/protocol/messages/23_offset_for_leader_epoch.ts";
import { filesIn, numbers, offline, recordsOf, restoredBroker, type Target } from "../../harness/backups.ts";
import { batch } from "../../harness/batches.ts";
import { startBroker, startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { produceTo, tryProduce } from "../../harness/requests.ts";
import { S3_SERVER } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { bucketConfigs, startS3Server } from "../../harness/s3_server.ts";
import { WireClient } from "../../harness/wire.ts";

Deno.test("a restored cluster has the records, offsets, jobs and settings of the original, under a new id", async () => {
  const configs = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  };
  await using broker = await startBroker({ configs: { ...configs, "log.retention.hours": -1 } });
  const { succeed, output } = commands(broker, { env: { SLUICE_NEW_PASSWORD: "secret" } });
  const url = temporaryDirectory();
  await succeed("topic create orders -p 3 -c max.message.bytes=5000");
  await succeed("produce orders -k : --compression zstd", numbers(0, 300));
  await succeed("topic trim orders --before 7");
  await succeed("consume orders -g billing -n 50");
  await succeed(`backup create ${url}`);
  await succeed("produce jobs", "first\n");
  await commands(broker, { isProcess: true, usesVariable: true }).succeed("work jobs --exit -- sh -c cat");
  await succeed("produce jobs", "second\nthird\n");
  for (
    const line of [
      "acl add alice read topic:orders",
      "quota add --for alice producer_byte_rate=1000",
      "user create alice",
    ]
  ) await succeed(line);
  await succeed("produce orders -k :", numbers(300, 310));
  await succeed(`backup create ${url}`);

  await using restored = await restoredBroker(url, { configs });
  const there = commands(restored, { env: { SLUICE_NEW_PASSWORD: "secret" } });
  assert.deepEqual(await recordsOf(restored, "orders"), await recordsOf(broker, "orders"));
  const same = [
    "group export billing",
    "export --only acls --only quotas --only groups",
    "user list",
    "config get retention.ms --topic orders",
    "config get max.message.bytes --topic orders",
  ];
  for (const line of same) assert.equal(await there.output(line), await output(line), line);
  assert.doesNotMatch(await there.output("export") + await output("export"), /restore\.|backup\./);
  const left = await commands(restored, { isProcess: true, usesVariable: true }).output(
    "work jobs --exit -- sh -c cat",
  );
  assert.equal(left.replaceAll("\n", ""), "secondthird");
  assert.match(
    (await there.run(`backup create ${url}`)).stderr,
    /holds the backup of cluster .* but this is cluster/,
  );
  assert.match(await output("doctor"), /backups.*the last complete one is from/);
});

Deno.test("a consumer that has read beyond the point learns where the restored log diverges", async () => {
  await using broker = await startBroker();
  const url = temporaryDirectory();
  await commands(broker).succeed("produce t -k :", numbers(0, 10));
  await commands(broker).succeed(`backup create ${url}`);
  await using restored = await restoredBroker(url);
  await commands(broker).succeed("topic delete t");
  await commands(broker).succeed(`backup restore ${url} --topic t`);
  for (const target of [restored, broker]) {
    await commands(target).succeed("produce t -k :", numbers(0, 100));
    using client = await WireClient.connect(target.address);
    for (const leaderEpoch of [0, 1, 5_000]) {
      const topics = [{ topic: "t", partitions: [{ partition: 0, leaderEpoch }] }];
      const response = await client.send(offsetForLeaderEpoch, 4, { topics });
      assert.equal(response.topics[0]!.partitions[0]!.endOffset, 10);
    }
  }
});

Deno.test("a run copies a partition anew after a rollback of the disk, and after the loss of an object", async () => {
  const [url, dataDir, snapshot] = [temporaryDirectory(), temporaryDirectory(), temporaryDirectory()];
  await using broker = await startBroker({ dataDir });
  const { succeed, run } = commands(broker);
  await succeed("produce t -k :", numbers(0, 10));
  await broker.stop();
  cpSync(dataDir, snapshot, { recursive: true });
  await broker.start();
  await succeed("produce t -k :", numbers(10, 20));
  await succeed(`backup create ${url}`);
  await broker.stop();
  Deno.removeSync(dataDir, { recursive: true });
  cpSync(snapshot, dataDir, { recursive: true });
  await broker.start();
  await succeed("produce t -k :", numbers(100, 115));
  await succeed(`backup create ${url}`);
  await succeed(`backup restore ${url} --topic t --as first`);
  assert.deepEqual(await recordsOf(broker, "first"), await recordsOf(broker, "t"));

  for (const path of filesIn(`${url}/records`)) Deno.removeSync(path);
  assert.match((await run(`backup create ${url}`)).stderr, /t-0 was copied anew/);
  await succeed(`backup restore ${url} --topic t --as second`);
  assert.deepEqual(await recordsOf(broker, "second"), await recordsOf(broker, "t"));
});

Deno.test("an interrupted restore of a cluster starts no node and can be repeated, and its logs are intact", async () => {
  await using broker = await startBroker();
  const [url, dataDir] = [temporaryDirectory(), temporaryDirectory()];
  await commands(broker).succeed("produce t --transaction", "a\n");
  await commands(broker).succeed("topic create open");
  using cluster = clientOf([broker.address]);
  const transaction = await Transaction.begin(cluster, { transactionalId: "open", timeoutMs: 600_000 });
  const producer = new Producer(cluster, { transaction });
  await producer.send("open", { key: null, value: Uint8Array.of(1) });
  await producer.close();
  await commands(broker).succeed(`backup create ${url}`);

  Deno.mkdirSync(`${dataDir}/t-0`);
  Deno.writeTextFileSync(`${dataDir}/.sluice_incomplete`, "");
  const refused = await commands(null, { isProcess: true }).run(
    `broker --data-dir ${dataDir} --listen 127.0.0.1:0`,
  );
  assert.match(refused.stderr, /is incomplete, because the command that restores it has not finished/);
  await offline.succeed(`restore ${url} --data-dir ${dataDir}`);
  await commands(null).succeed(`log verify ${dataDir}`);
  await using restored = await startBroker({ dataDir });
  assert.equal(await commands(restored).output("consume t --from start --exit"), "a\n");
});

Deno.test("a topic is restored into another cluster only if its schema ids mean the same there", async () => {
  const [url, folder] = [temporaryDirectory(), temporaryDirectory()];
  const write = (target: Target, topic: string, name: string) => {
    const schema = { type: "record", name: "R", fields: [{ name, type: "long" }] };
    Deno.writeTextFileSync(`${folder}/s.avsc`, JSON.stringify(schema));
    return commands(target).succeed(`produce ${topic} --schema ${folder}/s.avsc`, `{"${name}":450}\n`);
  };
  await using original = await startBroker();
  await write(original, "orders", "cents");
  await commands(original).succeed(`backup create ${url}`);
  const restore = `backup restore ${url} --topic orders`;

  await using used = await startBroker();
  await write(used, "users", "id");
  assert.match((await commands(used).run(restore)).stderr, /has another schema with this id/);
  assert.doesNotMatch(await commands(used).output("topic list"), /orders/);

  await using empty = await startBroker();
  assert.match((await commands(empty).run(restore)).stderr, /restore the topic _schemas first/);
  await commands(empty).succeed(`backup restore ${url} --topic _schemas`);
  await commands(empty).succeed(restore);
  assert.equal(await commands(empty).output("consume orders --from start --exit"), '{"cents":450}\n');
});

Deno.test("retention deletes nothing that was just restored, and a run reports what retention has taken from it", async () => {
  const configs = { "log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0 };
  await using broker = await startBroker({ configs: { "log.initial.task.delay.ms": 600_000 } });
  const { succeed, run } = commands(broker);
  using client = await WireClient.connect(broker.address);
  const url = temporaryDirectory();
  await succeed("topic create old -c retention.ms=1h");
  const old = () => batch([{ value: "old", timestamp: Date.now() - 7_200_000 }]);
  await produceTo(client, { topic: "old" }, old());
  await succeed(`backup create ${url}`);

  await using restored = await restoredBroker(url, { configs });
  const there = commands(restored);
  await there.succeed(`backup restore ${url} --topic old --as again`);
  assert.equal(await there.output(["config", "get", "restore.running", "--topic", "again"]), "false\n");
  assert.ok(Number(await there.output(["config", "get", "restore.time.ms", "--topic", "again"])) > 0);
  await there.succeed("topic create control -c retention.ms=1h");
  using other = await WireClient.connect(restored.address);
  await produceTo(other, { topic: "control" }, old());
  await becomes(() => there.output("consume control --from start --exit"), "");
  for (const topic of ["old", "again"]) {
    assert.equal(await there.output(`consume ${topic} --from start --exit`), "old\n");
  }

  await succeed("produce old", "b\nc\nd\n");
  await succeed("topic trim old --before 3");
  const { code, stderr } = await run(`backup create ${url}`);
  assert.deepEqual(
    [code, stderr],
    [1, "sluice backup create: the cluster deleted offsets 1 to 2 of old-0 before they could be copied\n"],
  );
  await succeed(`backup create ${url}`);
});

Deno.test("a run reports the offsets that it has missed of a topic that was undeleted since", async () => {
  await using broker = await startBroker({ configs: { "delete.topic.keep.ms": 86_400_000 } });
  const { succeed, run } = commands(broker);
  const url = temporaryDirectory();
  for (const topic of ["copied", "missed"]) await succeed(`produce ${topic}`, "a\nb\n");
  await succeed(`backup create ${url}`);
  for (const [topic, offset] of [["copied", 2], ["missed", 4]]) {
    await succeed(`produce ${topic}`, "c\nd\ne\n");
    await succeed(`topic trim ${topic} --before ${offset}`);
    await succeed(`topic delete ${topic}`);
    await succeed(`topic undelete ${topic}`);
  }
  const { code, stderr } = await run(`backup create ${url}`);
  assert.equal(code, 1);
  assert.match(stderr, /^[^\n]* deleted offsets 2 to 3 of missed-0 before they could be copied\n$/);
  await using restored = await restoredBroker(url);
  for (const topic of ["copied", "missed"]) {
    assert.deepEqual(await recordsOf(restored, topic), await recordsOf(broker, topic));
  }
});

Deno.test("a topic is restored to a time beside the original, and keeps the first records of its old producers", async () => {
  await using cluster = await startCluster();
  const { succeed, run, output } = commands(cluster);
  const url = temporaryDirectory();
  await succeed("topic create t -p 2 --replication-factor 3");
  await succeed("produce t -k : --transaction", numbers(0, 100));
  await succeed("topic trim t --before 3");
  const leaderOf = async (topic: string) =>
    JSON.parse(await output(`topic describe ${topic} -o json`))[0].partitions[0].leaderId;
  const write = async (topic: string) => {
    using client = await cluster.connect(await leaderOf(topic));
    return await produceTo(
      client,
      { topic },
      batch(["own"], { producerId: 7, producerEpoch: 0, baseSequence: 0 }),
    );
  };
  const offset = await write("t");
  const good = await recordsOf(cluster, "t");
  const { time } = JSON.parse(await output(`backup create ${url} -o json`));
  await succeed("produce t -k :", numbers(100, 110));
  await succeed(`backup create ${url}`);

  assert.match((await run(`backup restore ${url} --topic t`)).stderr, /is never overwritten/);
  assert.match(
    (await run(`backup restore ${url} --topic t --as u --at -1h`)).stderr,
    /no restore point at or before/,
  );
  await succeed(`backup restore ${url} --topic t --as u --at ${time}`);
  assert.equal(await write("u"), offset + 1);
  await cluster.kill(await leaderOf("u"));
  await eventually(async () => {
    const restored = await recordsOf(cluster, "u");
    assert.deepEqual(restored.filter((line) => !line.startsWith(`0 ${offset + 1} `)), good);
  });
});

Deno.test("a topic takes no records from producers, and is not backed up, while it is being restored", async () => {
  await using broker = await startBroker();
  const { succeed, run } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  await succeed(`backup create ${url}`);
  await succeed("topic create half -c restore.running=true");
  using client = await WireClient.connect(broker.address);
  assert.equal(
    (await tryProduce(client, { topic: "half" }, batch(["x"]))).errorCode,
    ErrorCode.POLICY_VIOLATION,
  );
  assert.match(
    (await run(`backup restore ${url} --topic t --as half`)).stderr,
    /delete the topic and try again/,
  );
  assert.match(
    await commands(broker).output(`backup restore ${url} --topic t --as u --dry-run`),
    /^Would restore/,
  );
  assert.doesNotMatch(await commands(broker).output("topic list"), /^u\b/m);
  const dataDir = temporaryDirectory();
  assert.match(
    await offline.output(`restore ${url} --data-dir ${dataDir} --dry-run`),
    /^Would restore 1 topic/,
  );
  assert.deepEqual(filesIn(dataDir), []);
  assert.match((await run("doctor")).stdout, /topic "half" is incomplete/);
  assert.match((await run(`backup create ${url}`)).stderr, /topic "half" is left out/);
  assert.match(
    (await run(`backup restore ${url} --topic half --as u`)).stderr,
    /no restore point has the topic/,
  );
});

Deno.test("the topics of a restored cluster get their replicas back when nodes join", async () => {
  const [url, dataDir] = [temporaryDirectory(), temporaryDirectory()];
  {
    await using cluster = await startCluster();
    await commands(cluster).succeed("topic create two --replication-factor 2");
    await commands(cluster).succeed("produce automatic", "a\n");
    await commands(cluster).succeed(`backup create ${url}`);
  }
  await offline.succeed(`restore ${url} --data-dir ${dataDir}`);
  await using cluster = await startCluster({ node: (id) => id === 1 ? { dataDir } : {} });
  await becomes(async () => {
    const topics: { partitions: { isr: number[] }[] }[] = JSON.parse(
      await commands(cluster).output("topic describe automatic two -o json"),
    );
    return topics.map(({ partitions }) => partitions[0]!.isr.length).join();
  }, "3,2");
});

Deno.test("only --keep deletes, and it keeps what the remaining points need", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  for (const topic of ["kept", "gone"]) await succeed(`produce ${topic} -k :`, numbers(0, 10));
  await succeed(`backup create ${url}`);
  await succeed("topic delete gone --yes");
  await succeed("produce kept -k :", numbers(10, 20));
  await Promise.all([1, 2].map(() => succeed(`backup create ${url}`)));
  await succeed(`backup restore ${url} --topic gone`);
  assert.equal((await recordsOf(broker, "gone")).length, 11);
  await succeed("topic delete gone --yes");

  // The first mark is that of a run which is working, and the second that of one which was killed.
  Deno.writeTextFileSync(`${url}/runs/0123456789ab`, "");
  await succeed(`backup create ${url} --keep 1ms`);
  assert.ok(filesIn(`${url}/records`).length >= 3);
  Deno.utimeSync(`${url}/runs/0123456789ab`, 1, 1);
  await succeed(`backup create ${url} --keep 1ms`);
  assert.deepEqual(["points", "records", "runs"].map((folder) => filesIn(`${url}/${folder}`).length), [
    1,
    2,
    0,
  ]);
  assert.match(await offline.output(`verify ${url}`), /^1 restore point and .* are intact/);
  await succeed(`backup restore ${url} --topic kept --as copy`);
  assert.deepEqual(await recordsOf(broker, "copy"), await recordsOf(broker, "kept"));
});

/** Each bit is in another place, such as the offset of a batch, which its own checksum does not cover. */
async function findsCorruption(url: string, folder: string, flags: string): Promise<void> {
  await offline.succeed(`verify ${url}${flags}`);
  for (const path of ["points", "records"].flatMap((name) => filesIn(`${folder}/${name}`))) {
    const bytes = Deno.readFileSync(path);
    for (const at of [7, bytes.length - 1]) {
      Deno.writeFileSync(path, bytes.with(at, bytes[at]! ^ 1));
      assert.match(
        (await offline.run(`verify ${url}${flags}`)).stderr,
        /this affects the point/,
        `${path} at ${at}`,
      );
      const dataDir = temporaryDirectory();
      assert.equal((await offline.run(`restore ${url} --data-dir ${dataDir}${flags}`)).code, 1);
      assert.deepEqual(filesIn(dataDir).filter((one) => !one.endsWith("/.lock")), []);
    }
    Deno.writeFileSync(path, bytes);
  }
  Deno.removeSync(filesIn(`${folder}/records`)[0]!);
  assert.match(
    (await offline.run(`verify ${url}${flags}`)).stderr,
    /records of t-0 before offset 10 is missing/,
  );
}

Deno.test("verify and restore find a flipped bit and a missing object in a directory", async () => {
  await using broker = await startBroker();
  const url = temporaryDirectory();
  await commands(broker).succeed("produce t -k :", numbers(0, 10));
  await commands(broker).succeed(`backup create ${url}`);
  await findsCorruption(url, url, "");
});

requires(S3_SERVER).test(
  "an encrypted backup in a bucket is restored, and a flipped bit in it is found",
  async () => {
    await using server = await startS3Server();
    await using broker = await startBroker();
    const folder = temporaryDirectory();
    const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    Deno.writeTextFileSync(`${folder}/public.pem`, String(publicKey.export({ type: "spki", format: "pem" })));
    Deno.writeTextFileSync(
      `${folder}/private.pem`,
      String(privateKey.export({ type: "pkcs8", format: "pem" })),
    );
    const configs = {
      ...bucketConfigs(server),
      "rsm.config.encryption.enabled": "true",
      "rsm.config.encryption.key.pair.id": "one",
      "rsm.config.encryption.key.pairs": "one",
      "rsm.config.encryption.key.pairs.one.public.key.file": `${folder}/public.pem`,
      "rsm.config.encryption.key.pairs.one.private.key.file": `${folder}/private.pem`,
    };
    Deno.writeTextFileSync(
      `${folder}/store.properties`,
      Object.entries(configs).map((one) => one.join("=")).join("\n"),
    );
    const [url, flags] = ["s3://archive/backup", ` --store-config ${folder}/store.properties`];
    await commands(broker).succeed(
      "produce t -k : --compression none",
      numbers(0, 10).replaceAll(":v", ":confidential"),
    );
    await commands(broker).succeed(`backup create ${url}${flags}`);
    for (const path of filesIn(server.folder)) {
      assert.doesNotMatch(
        new TextDecoder().decode(Deno.readFileSync(path)),
        /confidential|clusterId/,
      );
    }
    await using restored = await restoredBroker(url, {}, flags);
    assert.deepEqual(await recordsOf(restored, "t"), await recordsOf(broker, "t"));
    const plain = `${flags} --set rsm.config.encryption.enabled=false`;
    const { run, succeed } = commands(broker);
    assert.match(
      (await run(`backup create ${url}${plain}`)).stderr,
      /holds an encrypted backup, but encryption is off/,
    );
    await succeed(`backup create s3://archive/plain${plain}`);
    assert.match(
      (await run(`backup create s3://archive/plain${flags}`)).stderr,
      /holds an unencrypted backup, but encryption is on/,
    );
    await succeed(`backup create ${url}${flags}`);
    assert.match(await offline.output(`prune ${url} --keep 0s${flags}`), /^Removed 1 restore point/);
    await findsCorruption(url, `${server.folder}/backup`, flags);
  },
);

Deno.test("a backup fails for what its user may not read, until that is excluded", async () => {
  const configs = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
  };
  await using broker = await startBroker({ configs });
  const { succeed, run } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  await succeed("consume t -g g -n 1");
  await succeed("acl add alice read topic:__consumer_offsets");
  assert.match(
    (await run(`backup create ${url}`)).stderr,
    /cannot back up the groups: .* pass --exclude groups/,
  );
  assert.match(
    (await run(`backup create ${url} --exclude groups --topic typo`)).stderr,
    /cannot back up topic "typo"/,
  );
  const create = `backup create ${url} --exclude groups`;
  assert.match((await run(`${create} --topic typo*`)).stderr, /no topic matches this name/);
  assert.match((await run("backup create s3:/bucket")).stderr, /invalid URL "s3:\/bucket"/);
  assert.match((await offline.run(`list ${url}`)).stderr, /has no restore point/);
  await succeed(create);
  await succeed("acl add alice read topic:pay*");
  assert.match((await run(create)).stderr, /may not see all topics that match "pay\*"/);
  await succeed("acl add alice read topic:t2");
  assert.match((await run(`${create} --topic t*`)).stderr, /cannot back up topic "t2"/);
  await succeed(`${create} --topic t`);
  await succeed(`${create} --exclude pay* --exclude t2`);
});

Deno.test("--exclude leaves out topics, and pruning keeps their last point", async () => {
  await using broker = await startBroker();
  const { succeed, output } = commands(broker);
  const url = temporaryDirectory();
  for (const topic of ["orders", "tmp-1", "users"]) await succeed(`produce ${topic}`, "a\n");
  const topicsWith = async (flags: string) =>
    JSON.parse(await output(`backup create ${url} ${flags} -o json`)).topics;
  assert.deepEqual(await topicsWith("--exclude users"), ["orders", "tmp-1", "users"]);
  assert.deepEqual(await topicsWith("--exclude tmp-* --exclude topic:users --keep 1ms"), ["orders"]);
  assert.match(
    await offline.output(`restore ${url} --data-dir ${temporaryDirectory()}`),
    /That point leaves out the topics tmp-\*, users\./,
  );
  await succeed(`backup restore ${url} --topic users --as copy`);
  const mistyped = `backup create ${url} --exclude group`;
  assert.match((await succeed(mistyped)).stderr, /--exclude group: no topic matches/);
  assert.equal((await succeed(mistyped)).stderr, "");
});

Deno.test("the metrics have the time of the last backup, and say when the next one is overdue", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const { succeed, output } = commands(broker);
  const metric = async (name: string) => {
    const page = await (await fetch(`${broker.httpUrl}/metrics`)).text();
    return Number(new RegExp(`^sluice_backup_${name} (\\S+)$`, "m").exec(page)?.[1]);
  };
  const { time } = JSON.parse(await output(`backup create ${temporaryDirectory()} -o json`));
  await becomes(async () => Math.abs(await metric("last_time_seconds") - Date.parse(time) / 1000) < 1, true);
  assert.equal(await metric("overdue"), 0);
  await succeed("config set --all-brokers backup.due.time.ms=1");
  await becomes(() => metric("overdue"), 1);
});

Deno.test("--keep and a repeated restore delete only files that Sluice has written", async () => {
  await using broker = await startBroker();
  const [url, dataDir] = [temporaryDirectory(), temporaryDirectory()];
  const others = ["records/2025/invoices.csv", "runs/march/report.txt", "runs/0123456789ab", "points/1.json"];
  const unfinished = `records/${"a".repeat(32)}/0-0-1-0123456789ab0-first-00000000.log.unfinished-01234567`;
  for (const path of [...others, unfinished].map((name) => `${url}/${name}`)) {
    Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
    Deno.writeTextFileSync(path, "mine");
    Deno.utimeSync(path, 1, 1);
  }
  await commands(broker).succeed("produce orders -K :", numbers(0, 3));
  for (let run = 0; run < 2; run++) await commands(broker).succeed(`backup create ${url} --keep 1ms`);
  const left = filesIn(url).map((path) => path.slice(url.length + 1));
  assert.deepEqual([...others, unfinished].filter((name) => left.includes(name)), others);

  Deno.writeTextFileSync(`${dataDir}/.sluice_incomplete`, "");
  Deno.mkdirSync(`${dataDir}/invoices-2025`);
  Deno.writeTextFileSync(`${dataDir}/invoices-2025/march.csv`, "mine");
  assert.match(
    (await offline.run(`restore ${url} --data-dir ${dataDir}`)).stderr,
    /it contains invoices-2025/,
  );
  assert.equal(Deno.readTextFileSync(`${dataDir}/invoices-2025/march.csv`), "mine");
});

Deno.test("a start leaves the files of other programs in the directory of a log", async () => {
  const dataDir = temporaryDirectory();
  {
    await using broker = await startBroker({ dataDir });
    await commands(broker).succeed("produce orders -K :", numbers(0, 3));
  }
  const others = [
    "orders-0/a.tmp",
    "orders-0/a.log.deleted",
    "orders-0/a.swap",
    "__cluster_metadata-0/a.part",
  ];
  for (const name of others) Deno.writeTextFileSync(`${dataDir}/${name}`, "mine");
  await using broker = await startBroker({ dataDir });
  assert.equal(await commands(broker).output("consume orders --exit".split(" ")), "v\nv\nv\n");
  for (const name of others) assert.equal(Deno.readTextFileSync(`${dataDir}/${name}`), "mine");
});

Deno.test("a backup of the first release is restored, continued and pruned", async () => {
  const unpacked = temporaryDirectory();
  const archive = fileURLToPath(new URL("../../golden/sluice_first_backup.tar.gz", import.meta.url));
  assert.ok((await new Deno.Command("tar", { args: ["-xzf", archive, "-C", unpacked] }).output()).success);
  const url = `${unpacked}/backup`;
  const restoredContents = async () => {
    await offline.succeed(`verify ${url}`);
    await using restored = await restoredBroker(url);
    const { output } = commands(restored);
    const values = await output("consume orders --from start --exit") +
      await output("consume people --from start --exit");
    return { values, committed: JSON.parse(await output("group export billing")).offset };
  };
  assert.deepEqual(await restoredContents(), { values: "b\nc\n1\n2\n", committed: 3 });

  await using broker = await startBroker({ dataDir: `${unpacked}/data` });
  await commands(broker).succeed("produce orders", "d\n");
  const stored = filesIn(`${url}/records`).filter((path) => path.includes("/0-3-4-"));
  assert.equal((await commands(broker).succeed(`backup create ${url} --keep 1ms`)).stderr, "");
  assert.equal(filesIn(`${url}/points`).length, 1);
  assert.ok(
    stored.length === 1 && filesIn(url).includes(stored[0]!),
    "the run has continued the stored objects",
  );
  assert.deepEqual(await restoredContents(), { values: "b\nc\nd\n1\n2\n", committed: 3 });
});
