/** `sluice/client` against Sluice. tests/interop/console/kafka_test.ts runs the common cases against Apache Kafka. */

import assert from "node:assert/strict";
import { describeFeatures } from "../../../src/client/admin/features.ts";
import { CoordinatorClient } from "../../../src/client/group/coordinator_client.ts";
import { fetchOffsets } from "../../../src/client/group/group_offsets.ts";
import { GroupConsumer } from "../../../src/client/group/member/group_consumer.ts";
import { connect } from "../../../src/package/client/client.ts";
import type { ConnectOptions, Decimal, KafkaError, Worker } from "../../../src/package/client/index.d.cts";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import {
  bootstrapOf,
  sharedBroker,
  startBroker,
  startCluster,
  temporaryDirectory,
} from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { runCommand } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { checkClient } from "../../harness/library/cases.ts";
import {
  CASE_CONFIGS,
  clientAt,
  createTopic,
  firstRecords,
  numbers,
  recordsOf,
  sleep,
} from "../../harness/library/target.ts";
import { record } from "../../harness/registry.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";
import { Secured } from "../../harness/secured.ts";

const shared = sharedBroker({ configs: CASE_CONFIGS });
const target = () => ({ bootstrap: bootstrapOf(shared.address) });

Deno.test("client: the shared producer, consumer, transaction and worker cases pass against a Sluice broker", (t) =>
  checkClient(t, target()));

Deno.test("client: a KIP-848 consumer that stops polling loses its partitions, and rejoins the group when it polls again", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("stalled", recordsOf([0, 1]));
  using cluster = clientOf([shared.address]);
  const lost: string[] = [];
  const member = new GroupConsumer(cluster, {
    groupId: "stalled",
    topics: ["stalled"],
    protocol: "consumer",
    startAt: { at: "start" },
    rebalanceTimeoutMs: 500,
    listener: { onLost: (partitions) => void lost.push(...partitions.keys()) },
  });
  await using _ = { [Symbol.asyncDispose]: () => member.close() };
  assert.equal((await member.next())!.fromOffset, 0);
  await until(() => member.generationId === -1, "the member leaves");
  assert.throws(() => member.progress(), /no longer in the group/);
  // Nobody has got further meanwhile, so the slow records do not come again.
  await kafka.send("stalled", recordsOf([2]));
  assert.equal((await member.next())!.fromOffset, 2);
  await until(
    async () => (await member.committed([{ topic: "stalled", partition: 0 }]))[0]?.offset === 2,
    "a commit",
  );
  assert.equal(lost[0], "stalled");
});

Deno.test("client: a consumer's offsets for a deleted topic do not make it skip records in a recreated topic of the same name", async (t) => {
  await using kafka = await clientAt(target());
  const missing = { code: "UNKNOWN_TOPIC_OR_PARTITION" };
  const fill = async (topic: string, first: number) => {
    await createTopic(kafka, topic);
    await using writer = await clientAt(target());
    await writer.send(topic, recordsOf(numbers(3, first)));
  };
  const replace = (topic: string) =>
    kafka.admin.deleteTopic({ topic, force: true }).then(() => fill(topic, 10));
  const committedOf = async (groupId: string, topic: string) => {
    using cluster = clientOf([shared.address]);
    const coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
    return (await fetchOffsets(cluster, coordinator, groupId, [{ topic, partition: 0 }]))[0]?.offset;
  };
  for (const ending of ["close", "commit", "transaction"]) {
    await t.step(
      `after a topic is recreated, the old topic's offset is not committed for the new topic (${ending})`,
      async () => {
        const topic = `replaced-${ending}`;
        await fill(topic, 0);
        const consumer = kafka.consume(topic, { group: topic, autoCommit: ending === "close" });
        for await (const { offset } of consumer) {
          if (offset === 0) continue;
          await replace(topic);
          if (ending === "commit") await assert.rejects(consumer.commit(), missing);
          if (ending !== "transaction") break;
          // A transaction waits for a missing topic until the request times out.
          await using client = await clientAt({ ...target(), options: { requestTimeout: "2s" } });
          await assert.rejects(client.transaction(topic, (one) => one.commitOffsets(consumer)));
          break;
        }
        assert.equal(await committedOf(topic, topic), undefined);
      },
    );
  }
  await t.step(
    "after a topic is recreated, a consumer that seeks to 0 and rereads up to its previous offset commits that offset anew",
    async () => {
      const topic = "replaced-seek";
      await fill(topic, 0);
      using cluster = clientOf([shared.address]);
      const member = new GroupConsumer(cluster, {
        groupId: topic,
        topics: [topic],
        startAt: { at: "start" },
        autoCommitIntervalMs: null,
      });
      await using _ = { [Symbol.asyncDispose]: () => member.close() };
      const place = (await member.next())!;
      await member.commit([{ topic, partition: 0, offset: 3 }]);
      member.pause(place);
      await replace(topic);
      await cluster.refresh([topic]);
      member.seek(place, 2);
      member.resume(place);
      assert.equal((await member.next())!.fromOffset, 0);
      member.processed(place, 3);
      await member.commit();
      assert.equal(await committedOf(topic, topic), 3);
    },
  );
});

Deno.test("client: a commit in the onRevoked callback stores the offset set by seek, even while the consumer is closing", async () => {
  await using kafka = await clientAt(target());
  const [topic, group] = ["last-seek", "last-seek"];
  await kafka.send(topic, recordsOf(numbers(3)));
  const consumer = kafka.consume(topic, {
    group,
    autoCommit: false,
    async onRevoked([place]) {
      consumer.seek({ ...place!, offset: "end" });
      await consumer.commit();
    },
  });
  await firstRecords(consumer, 1);
  await kafka.send(topic, recordsOf([3]));
  assert.equal((await firstRecords(kafka.consume(topic, { group }), 1))[0]!.value, 3);
});

Deno.test("client: nesting transactions with the same transactional id, or pausing an unsubscribed topic, causes a warning", async () => {
  await using kafka = await clientAt({ ...target(), options: { transactionTimeout: 50 } });
  const stop = new AbortController();
  const nested = kafka.transaction("nested", () => kafka.transaction("nested", () => {}), {
    signal: stop.signal,
  });
  await until(() => kafka.warnings.some((text) => text.includes('"nested" has not returned')), "a warning");
  stop.abort();
  await assert.rejects(nested, { name: "AbortError" });
  kafka.consume(["orders", /^bills/]).pause(["orders", { topic: "bills-1", partition: 0 }, "odrers"]);
  assert.deepEqual(kafka.warnings.filter((text) => text.startsWith("pause")), [
    'pause has no effect: the consumer does not read topic "odrers"',
  ]);
});

Deno.test("client: a record sent with a delay reaches a worker only after the delay has elapsed", async () => {
  await using kafka = await clientAt(target());
  const dueMs = Date.now() + 1_500;
  await kafka.send("later", [{ value: "late", delay: "1500ms" }, { value: "now", delay: 0.5 }]);
  const times = new Map<unknown, number>();
  kafka.work("later", {}, ({ value }) => times.set(value, Date.now()));
  await until(() => times.size === 2, "both jobs");
  assert(times.get("late")! >= dueMs);
  assert.deepEqual(kafka.warnings, []);
});

Deno.test("client: BigInt values round-trip exactly, and a value with an ArrayBuffer or Blob is refused with a TypeError", async () => {
  await using kafka = await clientAt(target());
  const value = { id: 9007199254740993n, small: 7, part: 0.1234567890123456 };
  await kafka.send("exact", { value });
  assert.deepEqual((await firstRecords(kafka.consume("exact"), 1))[0]!.value, value);
  for (const value of [new ArrayBuffer(2), { file: new Blob(["a"]) }]) {
    await assert.rejects(kafka.send("exact", { value }), {
      name: "TypeError",
      message: /convert it to a Uint8Array/,
    });
  }
});

Deno.test("client: send uses newly added partitions, and the error of a partly failed send lists the stored records", async () => {
  await using kafka = await clientAt(target());
  await using other = await clientAt(target());
  for (const client of [kafka, other]) await client.send("grown", { key: "ann", value: 0 });
  await kafka.admin.alterTopic({ topic: "grown", partitions: 8 });
  assert.equal((await kafka.send("grown", { key: "ann", value: 1 })).partition, 2);
  const records = [5, 8, 6].map((partition) => ({ partition, value: 2 }));
  await assert.rejects(other.send("grown", records), (error: KafkaError) => {
    assert.match(error.message, /the topic has 8.*; 1 of 3 records failed, the first at index 1/);
    assert.deepEqual(error.sent, [{ partition: 5, offset: 0 }, null, { partition: 6, offset: 0 }]);
    return true;
  });
});

Deno.test("client: a job handler can close its own worker and client without a deadlock", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("closing", recordsOf([1, 2]));
  const values: unknown[] = [];
  const first: Worker = kafka.work("closing", {}, async ({ value }) => {
    await sleep(1);
    await first.close();
    values.push(value);
  });
  await first.done;
  await kafka.work("closing", {}, async ({ value }) => {
    await kafka.close();
    await kafka.send("closed", { value });
    values.push(value);
  }).done;
  assert.deepEqual(values, [1, 2]);
});

Deno.test("client: job handlers can close each other's workers without a deadlock", async () => {
  await using kafka = await clientAt(target());
  const topics = ["mutual-a", "mutual-b", "mutual-c"];
  for (const topic of topics) await kafka.send(topic, recordsOf([1]));
  let [begun, ended] = [0, 0];
  const workers: Worker[] = topics.map((topic) =>
    kafka.work(topic, {}, async () => {
      begun++;
      await until(() => begun === topics.length, "a job in each worker");
      await Promise.all(workers.map((worker) => worker.close()));
      ended++;
    })
  );
  await until(() => ended === topics.length, "the end of all jobs");
  await Promise.all(workers.map(({ done }) => done));
});

Deno.test("client: when a job handler closes another worker, close resolves only after that worker's running job ends", async () => {
  await using kafka = await clientAt(target());
  for (const topic of ["closer", "closed-by-job"]) await kafka.send(topic, recordsOf([1]));
  const events: string[] = [];
  const other = kafka.work("closed-by-job", {}, async () => {
    events.push("begun");
    await until(() => events.includes("closing"), "the call of close");
    events.push("ended");
  });
  kafka.work("closer", {}, async () => {
    await until(() => events.includes("begun"), "the other job");
    events.push("closing");
    await other.close();
    events.push("closed");
  });
  await until(() => events.length === 4, "both jobs");
  assert.deepEqual(events, ["begun", "closing", "ended", "closed"]);
});

Deno.test("client: a job that fails with an empty error message is logged with the inner errors' messages or the error name", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("wordless", recordsOf([1, 2]));
  const errors = [new AggregateError([new Error("refused 1"), new Error("refused 2")]), new RangeError()];
  kafka.work<number>("wordless", {}, ({ value }) => Promise.reject(errors[value - 1]));
  await until(() => kafka.warnings.length >= 2, "two warnings");
  const reasons = kafka.warnings.slice(0, 2).map((text) => text.split(": ").at(-1));
  assert.deepEqual(reasons, ["refused 1; refused 2", "RangeError"]);
});

Deno.test("client: a closing worker releases a redelivered record whose timed-out handler is still running", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("given-back", recordsOf([1]));
  const counts: number[] = [];
  const worker = kafka.work("given-back", { timeout: "3s" }, ({ deliveryCount }) => {
    counts.push(deliveryCount);
    return new Promise(() => {});
  });
  await until(() => kafka.warnings.length > 0, "the timeout");
  // The retry is due after a back-off of 1 s.
  await sleep(1_500);
  await worker.close();
  assert.deepEqual(counts, [1]);
  const { jobs } = await kafka.admin.listJobs({ group: "given-back-workers" });
  assert.deepEqual(jobs.map(({ reason }) => reason), ["timeout after 3000 ms"]);
  kafka.work("given-back", {}, ({ deliveryCount }) => counts.push(deliveryCount));
  await until(() => counts.length === 2, "the retry");
  assert.deepEqual(counts, [1, 2]);
});

Deno.test("client: a job that reaches its timeout is aborted and delivered again", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("hanging", recordsOf([1, 2]));
  const signals = new Map<string, AbortSignal>();
  const worker = kafka.work("hanging", { timeout: "50ms" }, ({ value, deliveryCount, signal }) => {
    signals.set(`${value}/${deliveryCount}`, signal);
    if (deliveryCount > 1) return "done";
    // The first job ignores its signal, and the second fails when it is aborted.
    return new Promise((_, reject) => value === 2 && signal.addEventListener("abort", reject));
  });
  await until(() => signals.size === 4, "two deliveries of each job");
  await worker.close();
  const reasons = Object.fromEntries([...signals].map(([job, { reason }]) => [job, reason?.name]));
  assert.deepEqual(reasons, {
    "1/1": "TimeoutError",
    "1/2": undefined,
    "2/1": "TimeoutError",
    "2/2": undefined,
  });
  assert.deepEqual(
    kafka.warnings.map((text) => text.split(": ").at(-1)),
    [
      ...Array(2).fill("timeout after 50 ms"),
      "the handler that timed out has not ended; pass job.signal to what it waits for",
    ],
  );
});

Deno.test("client: a generator function is refused as a job handler", async () => {
  await using kafka = await clientAt(target());
  for (const handle of [function* () {}, async function* () {}]) {
    assert.throws(() => kafka.work("generated", {}, handle), /not a generator/);
  }
});

Deno.test("client: the retry of a timed-out job starts only after the earlier handler call has returned", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("overdue", recordsOf([1]));
  const events: string[] = [];
  const worker = kafka.work("overdue", { timeout: "1500ms" }, async ({ deliveryCount }) => {
    events.push(`begin ${deliveryCount}`);
    // The retry is due after the timeout and a back-off of 1 s.
    if (deliveryCount === 1) await new Promise((resolve) => setTimeout(resolve, 3_000));
    events.push(`end ${deliveryCount}`);
  });
  await until(() => events.length === 4, "two runs");
  await worker.close();
  assert.deepEqual(events, ["begin 1", "end 1", "begin 2", "end 2"]);
});

Deno.test("client: with the registry option, schemas come from that schema registry instead of the cluster's", async () => {
  await using other = await startNode(REST_CONFIGS);
  await other.rest.done("POST", "/subjects/outside-value/versions", record("id"));
  const options = { registry: `http://${bootstrapOf(other.node.httpAddress!)}` };
  await using kafka = await clientAt({ ...target(), options });
  await kafka.send("outside", { value: { id: 7 } }, { value: "schema" });
  await using reader = await clientAt({ ...target(), options });
  assert.deepEqual((await firstRecords(reader.consume("outside", { value: "schema" }), 1))[0]!.value, {
    id: 7,
  });
  await using own = await clientAt(target());
  await assert.rejects(own.send("outside", { value: { id: 8 } }, { value: "schema" }), /has no schema/);
});

Deno.test("client: values are encoded and decoded with the schema from the cluster's registry, and a mismatching value is refused", async () => {
  await using kafka = await clientAt(target());
  const file = `${temporaryDirectory()}/order.avsc`;
  Deno.writeTextFileSync(file, '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}');
  const produced = await runCommand(["produce", "avro", "--schema", file, "-b", target().bootstrap], {
    input: '{"id":0}\n',
  });
  assert.equal(produced.code, 0, produced.stderr);
  await Promise.all([1, 2].map((id) => kafka.send("avro", { value: { id } }, { value: "schema" })));
  await assert.rejects(kafka.send("avro", { value: { id: "x" } }, { value: "schema" }), /does not match/);
  await assert.rejects(
    kafka.send("avro", { value: {} }, { value: { subject: "none" } }),
    /"none" has no schema/,
  );
  const records = await firstRecords(kafka.consume("avro", { value: "schema" }), 3);
  assert.deepEqual(records.map(({ value }) => value), [{ id: 0 }, { id: 1 }, { id: 2 }]);
  const [, raw] = await firstRecords(kafka.consume<Uint8Array>("avro", { value: "bytes" }), 2);
  assert.deepEqual([raw!.value.length, raw!.value[0], raw!.value[5]], [6, 0, 2]);
});

Deno.test("client: a decimal keeps all digits when read as a typed value or as JSON", async () => {
  await using other = await startNode(REST_CONFIGS);
  const schema = JSON.stringify({ type: "bytes", logicalType: "decimal", precision: 30, scale: 2 });
  await other.rest.done("POST", "/subjects/sums-value/versions", { schema });
  const registry = `http://${bootstrapOf(other.node.httpAddress!)}`;
  await using kafka = await clientAt({ ...target(), options: { registry } });
  const digits = "12345678901234567890.10";
  await kafka.send("sums", { value: digits }, { value: { typed: true } });
  const [typed] = await firstRecords(kafka.consume<Decimal>("sums", { value: { typed: true } }), 1);
  assert.equal(String(typed!.value), digits);
  const [plain] = await firstRecords(kafka.consume("sums", { value: "schema" }), 1);
  assert.equal(String(plain!.value), digits);
});

Deno.test("client: an invalid argument throws a TypeError that names the option and reveals no secret", async () => {
  const { bootstrap } = target();
  const refused = (call: () => unknown, message: RegExp) =>
    assert.rejects(async () => await call(), { name: "TypeError", message });
  const connecting = (options: unknown) => () => connect(bootstrap, options as ConnectOptions);
  await refused(connecting({ clientID: "a" }), /unknown option "clientID"; did you mean clientId/);
  await refused(connecting({ tls: { rejectUnauthorized: false } }), /unknown option "rejectUnauthorized"/);
  await refused(connecting({ sasl: { username: "a", password: 1234 } }), /password is of type number/);
  await refused(connecting({ configs: { "linger.ms": "5" } }), /unsupported config linger.ms/);
  const unprotected = { "security.protocol": "PLAINTEXT", "ssl.truststore.location": "ca.pem" };
  await refused(connecting({ configs: unprotected }), /ssl.truststore.location has no effect/);
  const kafka = await clientAt(target());
  await refused(() => kafka.send("t", { messages: [] } as never), /unknown option "messages"/);
  await refused(() => kafka.send("t", { key: "a" } as never), /missing value/);
  await refused(() => kafka.send("t", { value: 1, partition: -1 }), /partition is -1; expected an integer/);
  await refused(() => kafka.send("t", { value: 1, headers: { n: 1 as never } }), /header "n" is 1/);
  await refused(() => kafka.consume("t", { groupId: "g" } as never), /unknown option "groupId"/);
  await refused(() => kafka.consume("t", { autoCommit: false }), /requires the option "group"/);
  const place = { topic: "t", partition: 0 };
  await refused(() => kafka.consume([{ ...place, offset: 1 }, { ...place, offset: 3 }]), /has t-0 twice/);
  await refused(() => kafka.consume(["t", place]), /has t-0 twice/);
  await refused(() => kafka.consume({ ...place, ofset: 3 } as never), /"ofset"; did you mean offset/);
  await kafka.consume({ ...place, offset: 3, value: "a record" } as never).close();
  await refused(() => kafka.work("t", { parallel: 0 }, () => {}), /parallel is 0/);
  await refused(() => kafka.work("t", { timeout: 0 }, () => {}), /timeout: invalid duration "0"/);
  await refused(() => kafka.admin.createTopic({ topic: "t", size: 1 } as never), /size is an unknown field/);
  await kafka.close();
  await refused(() => kafka.send("t", { value: 1 }), /the client is closed/);
});

Deno.test("client: an abort signal cancels connect and send, and an unreachable cluster gives NETWORK_EXCEPTION", async () => {
  const nobody = `127.0.0.1:${freePort()}`;
  await assert.rejects(connect(nobody, { timeout: 100 }), { code: "NETWORK_EXCEPTION", retriable: true });
  await assert.rejects(connect(nobody, { timeout: "1h", signal: AbortSignal.timeout(50) }), {
    name: "TimeoutError",
  });
  await using kafka = await clientAt(target());
  const signal = AbortSignal.abort();
  await assert.rejects(kafka.send("signals", { value: "never" }, { signal }), { name: "AbortError" });
  await kafka.work("signals", { signal }, () => {}).done;
  await kafka.send("signals", { value: "first" });
  await kafka.send("signals", { value: "second" });
  const stop = new AbortController();
  for await (const { value } of kafka.consume("signals", { group: "signals", signal: stop.signal })) {
    stop.abort();
    await sleep(20);
    assert.equal(value, "first");
  }
  assert.equal((await firstRecords(kafka.consume("signals", { group: "signals" }), 1))[0]!.value, "second");
});

Deno.test("client: over TLS and SASL, a worker that may not change configs processes the records produced before it started", async () => {
  const secured = await Secured.make(["127.0.0.1"]);
  await using broker = await startBroker({ configs: secured.configs });
  const { authority, user, password } = secured.access;
  const as = (username: string, password: string) =>
    clientAt({
      bootstrap: bootstrapOf(broker.address),
      options: { tls: { ca: Deno.readTextFileSync(authority) }, sasl: { username, password } },
    });
  await assert.rejects(as(user, "wrong"), { code: "SASL_AUTHENTICATION_FAILED" });
  await using admin = await as(user, password);
  await admin.send("jobs", recordsOf([1, 2]));
  await admin.admin.createUser({ user: "ann", password: 'a"\\b' });
  await admin.admin.addAcls({
    user: "ann",
    operations: ["read"],
    resources: ["topic:jobs", "group:jobs-workers"],
  });
  await using ann = await as("ann", 'a"\\b');
  await assert.rejects(ann.send("jobs", { value: 3 }), { code: /AUTHORIZATION_FAILED/ });
  await assert.rejects(ann.work("jobs", { group: "other" }, () => {}).done, {
    code: "GROUP_AUTHORIZATION_FAILED",
  });
  await assert.rejects(ann.work("jobs", {}, () => {}).done, /needs DESCRIBE_CONFIGS on its group/);
  await admin.send("other", { value: 0 });
  const first = admin.work("other", { group: "jobs-workers" }, () => void first.close());
  await first.done;
  await admin.admin.addAcls({
    user: "ann",
    operations: ["describe-configs"],
    resources: ["group:jobs-workers"],
  });
  const values: unknown[] = [];
  const worker = ann.work("jobs", {}, ({ value }) => values.push(value));
  await Promise.race([worker.done, until(() => values.length === 2, "the backlog")]);
  assert.deepEqual(values, [1, 2]);
});

Deno.test("client: a worker and a consumer continue when a broker is killed", async () => {
  await using cluster = await startCluster({ configs: { "min.insync.replicas": 2 } });
  await using kafka = await clientAt({ bootstrap: cluster.bootstrap });
  await kafka.admin.createTopic({ topic: "jobs", partitions: 3, replicationFactor: 3 });
  await kafka.send("jobs", recordsOf(numbers(60)));
  const [worked, read] = [new Set<unknown>(), new Set<unknown>()];
  const slots = { running: 0, most: 0 };
  const worker = kafka.work("jobs", { parallel: 2 }, async ({ value }) => {
    slots.most = Math.max(slots.most, ++slots.running);
    await sleep(5);
    slots.running--;
    worked.add(value);
  });
  const reading = (async () => {
    for await (const { value } of kafka.consume("jobs", { group: "readers" })) {
      if (read.add(value).size === 120) break;
    }
  })();
  await until(() => worked.size === 60 && read.size === 60, "the first records");
  const { groups } = await kafka.admin.listGroups();
  await cluster.kill(groups.find(({ groupId }) => groupId === "readers")!.coordinator);
  await kafka.send("jobs", recordsOf(numbers(60, 60)));
  await Promise.race([worker.done, until(() => worked.size === 120, "all jobs")]);
  await reading;
  assert.equal(slots.most, 2);
});

Deno.test("client: describeFeatures returns metadata.version although the client id contains an underscore", async () => {
  using cluster = clientOf([shared.address], { clientId: "order_service" });
  assert.ok((await describeFeatures(cluster)).some(({ name }) => name === "metadata.version"));
});
