/**
 * Clients that ask for more than others: each line is one, with the limit that it meets. They speak to a broker that
 * {@link file://./main.ts} has started for them, and run in a process of their own, so that what they do costs the
 * measuring one nothing.
 */

import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterUserScramCredentials } from "../../../src/common/protocol/messages/51_alter_user_scram_credentials.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { fetch as fetchApi } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";
import { groupsOfLargeTopic, groupsThatGo, largeGroup, manyConsumers, manyTasks } from "./group_offenders.ts";
import { fetchFrame, produceFrame, requestFrame } from "../shared/load.ts";
import {
  abortedTransactions,
  deleteLargeTopic,
  deleteSegments,
  manyKeys,
  manyProducers,
} from "./log_offenders.ts";
import { createThem, openClient, tally, type Target, topicNames } from "./offending_client.ts";
import { schemaOffenders } from "./schema_offenders.ts";
import { sleep } from "../peers/process.ts";

const LARGE_TOPIC = "limits-large";
const MIB = 1024 * 1024;
const HELD_MS = 3_000;

async function connect({ port }: Pick<Target, "port">): Promise<Deno.TcpConn> {
  return await Deno.connect({ hostname: "127.0.0.1", port });
}

async function writeAll(connection: Deno.TcpConn, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await connection.write(bytes.subarray(at));
}

/** Sends one request and reads its whole answer; says how it ended. */
async function ask(target: Pick<Target, "port">, frame: Uint8Array): Promise<string> {
  const connection = await connect(target);
  try {
    await writeAll(connection, frame);
    const buffer = new Uint8Array(MIB);
    let received = 0;
    let wanted = Infinity;
    while (received < wanted) {
      const count = await connection.read(buffer);
      if (count === null) return "the connection was closed";
      if (received === 0) wanted = 4 + new DataView(buffer.buffer).getInt32(0);
      received += count;
    }
    return `${received} bytes`;
  } finally {
    connection.close();
  }
}

/** Runs `task` many times at once; what fails because the broker closed a connection is an answer too. */
async function together(count: number, task: () => Promise<void>): Promise<string> {
  const ended = await Promise.allSettled(Array.from({ length: count }, task));
  return `${ended.filter(({ status }) => status === "rejected").length} of ${count} were cut off`;
}

function bomb(): Uint8Array<ArrayBuffer> {
  const builder = new BatchBuilder({ compression: "gzip" });
  const value = new Uint8Array(MIB);
  for (let index = 0; index < 100; index++) {
    builder.append({ timestamp: Date.now(), key: value.subarray(0, 1), value, headers: [] });
  }
  return requestFrame(produce, 9, {
    transactionalId: null,
    acks: 1,
    timeoutMs: 30_000,
    topicData: [{ name: "limits-gzip", partitionData: [{ index: 0, records: builder.build() }] }],
  });
}

async function http({ httpPort }: Target, path: string, init?: RequestInit): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${httpPort}${path}`, init);
  const text = await response.text();
  return `${response.status}${response.ok ? "" : ` ${text.slice(0, 200)}`}`;
}

function createMany(names: readonly string[]): Uint8Array<ArrayBuffer> {
  return requestFrame(createTopics, 5, {
    topics: names.map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    })),
    timeoutMs: 60_000,
    validateOnly: false,
  });
}

async function manyUsers(target: Target, count: number): Promise<string> {
  const connection = await openClient(target);
  const { results } = await connection.send(alterUserScramCredentials, {
    deletions: [],
    upsertions: Array.from({ length: count }, (_, index) => ({
      name: `user-${index}`,
      mechanism: 1,
      iterations: 4096,
      salt: new Uint8Array(20),
      saltedPassword: new Uint8Array(32),
    })),
  });
  return tally(results.map(({ errorCode }) => errorCode));
}

/** Sets a config of every topic. */
async function alterMany(target: Target): Promise<string> {
  const connection = await openClient(target);
  await createThem(connection, topicNames(target));
  const { responses } = await connection.send(incrementalAlterConfigs, {
    resources: topicNames(target).map((resourceName) => ({
      resourceType: 2,
      resourceName,
      configs: [{ name: "retention.ms", configOperation: 0, value: "1000000" }],
    })),
    validateOnly: false,
  });
  return tally(responses.map(({ errorCode }) => errorCode));
}

const PARTITIONS = 5_000;

/** Consumers that name very many partitions once and then ask for what is new in them (KIP-227). */
async function largeSessions(target: Target, count: number): Promise<string> {
  await createThem(await openClient(target), ["limits-sessions"], { partitions: PARTITIONS });
  const codes = Array.from({ length: count }, async () => {
    const connection = await openClient(target);
    const partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({
      partition,
      fetchOffset: 0,
      partitionMaxBytes: MIB,
    }));
    const ask = (sessionId: number, sessionEpoch: number) =>
      connection.send(fetchApi, {
        maxWaitMs: 100,
        minBytes: 1,
        maxBytes: 50 * MIB,
        sessionId,
        sessionEpoch,
        topics: sessionEpoch === 0 ? [{ topic: "limits-sessions", partitions }] : [],
      }, { version: 12 });
    const { sessionId } = await ask(0, 0);
    let errorCode = 0;
    for (let epoch = 1; epoch <= 50 && errorCode === 0; epoch++) {
      ({ errorCode } = await ask(sessionId, epoch));
    }
    return errorCode;
  });
  return tally(await Promise.all(codes));
}

/** Open dashboards, and monitors that are in a hurry, of a broker with very many partitions. */
async function manyWatchers(target: Target): Promise<string> {
  await createThem(await openClient(target), ["limits-watched"], { partitions: PARTITIONS });
  const url = `http://127.0.0.1:${target.httpPort}`;
  for (let index = 0; index < 30; index++) {
    const { body } = await fetch(`${url}/dashboard/events`);
    void body!.pipeTo(new WritableStream()).catch(() => {});
  }
  const answers: Promise<string>[] = [];
  for (let index = 0; index < 250; index++) {
    answers.push(http(target, "/metrics"));
    await sleep(20);
  }
  const counts = Map.groupBy(await Promise.all(answers), (answer) => answer.slice(0, 100));
  return [...counts].map(([answer, { length }]) => `${length} x ${answer}`).join(", ");
}

/** What each does; the text that it resolves with is how the broker answered. */
export const offenders: Readonly<Record<string, (target: Target) => Promise<string>>> = {
  "nothing": async () => (await sleep(HELD_MS), "-"),
  "30 requests of 100 MB that stop after 10": (target) =>
    together(30, async () => {
      const connection = await connect(target);
      const part = new Uint8Array(10 * MIB);
      new DataView(part.buffer).setInt32(0, 100 * MIB);
      await Promise.race([writeAll(connection, part), sleep(HELD_MS)]);
      await sleep(HELD_MS);
      connection.close();
    }),
  "300 readers that never read": (target) =>
    together(300, async () => {
      const connection = await connect(target);
      for (let index = 0; index < 8; index++) await writeAll(connection, fetchFrame(LARGE_TOPIC, 4 * MIB));
      await sleep(HELD_MS);
      connection.close();
    }),
  // They leave when this process ends.
  "2,000 clients that leave at once": async (target) => {
    const hello = requestFrame(apiVersions, 2, {});
    const answer = new Uint8Array(MIB);
    for (let index = 0; index < 2000; index++) {
      const connection = await connect(target);
      await writeAll(connection, hello);
      await connection.read(answer);
    }
    return "-";
  },
  "0.1 MB that unpacks to 100 MB": (target) => ask(target, bomb()),
  "consume?limit=1 of a large batch": (target) =>
    http(target, `/topics/${LARGE_TOPIC}/partitions/0/consume?limit=1`),
  "JSON nested 100,000 deep": (target) =>
    http(target, "/topics/limits-json/produce", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: `{"value": ${"[".repeat(100_000)}${"]".repeat(100_000)}}`,
    }),
  "200 HTTP requests at once, without keep-alive": async (target) => {
    for (let round = 0; round < 10; round++) {
      await together(200, async () => {
        await http(target, "/health/ready", { headers: { connection: "close" } });
      });
    }
    return "2000 answers";
  },
  "CreateTopics": (target) => ask(target, createMany(topicNames(target))),
  "Metadata of all topics": (target) => ask(target, requestFrame(metadata, 9, { topics: null })),
  "DescribeConfigs of all topics": (target) =>
    ask(
      target,
      requestFrame(describeConfigs, 4, {
        resources: topicNames(target).map((resourceName) => ({
          resourceType: 2,
          resourceName,
          configurationKeys: null,
        })),
      }),
    ),
  "Produce to all topics": (target) => {
    const records = new BatchBuilder({});
    records.append({ timestamp: Date.now(), key: null, value: new Uint8Array(100), headers: [] });
    const batch = records.build();
    return ask(
      target,
      requestFrame(produce, 9, {
        transactionalId: null,
        acks: 1,
        timeoutMs: 30_000,
        topicData: topicNames(target).map((name) => ({
          name,
          partitionData: [{ index: 0, records: batch }],
        })),
      }),
    );
  },
  "Fetch of all topics": (target) =>
    ask(
      target,
      requestFrame(fetchApi, 12, {
        maxWaitMs: 500,
        minBytes: 1,
        maxBytes: 50 * MIB,
        topics: topicNames(target).map((topic) => ({
          topic,
          partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: MIB }],
        })),
      }),
    ),
  "FindCoordinator of 100,000 groups": (target) =>
    ask(
      target,
      requestFrame(findCoordinator, 4, {
        keyType: 0,
        coordinatorKeys: Array.from({ length: 100_000 }, (_, index) => `group-${index}`),
      }),
    ),
  "GET /cluster/status": (target) => http(target, "/cluster/status"),
  "a group of 100 members that tell 1 MB each": (target) => largeGroup(target, 100, new Uint8Array(1e6)),
  "20 groups that commit all topics and go": (target) => groupsThatGo(target, 20),
  "20 groups that commit 10,000 partitions and go": (target) =>
    groupsOfLargeTopic(target, { groups: 20, partitions: 10_000 }),
  "1,000 consumers that join at once": (target) => manyConsumers(target, 1_000),
  "a streams group of 100,000 tasks": (target) =>
    manyTasks(target, { subtopologies: 1_000, partitions: 100 }),
  "DeleteRecords of 2,000 segments": (target) => deleteSegments(target, 2_000),
  "DeleteTopics of 5,000 segments": (target) => deleteLargeTopic(target, 5_000),
  "100,000 producers": (target) => manyProducers(target, 100_000),
  "50,000 aborted transactions": (target) => abortedTransactions(target, 50_000),
  "compaction of 1,000,000 keys": (target) => manyKeys(target, 1_000_000),
  "2,000 users at once": (target) => manyUsers(target, 2_000),
  "IncrementalAlterConfigs of all topics": (target) => alterMany(target),
  "fetch sessions of 5,000 partitions": (target) => largeSessions(target, 20),
  "30 dashboards and 50 looks at metrics a second, with 5,000 partitions": (target) => manyWatchers(target),
  ...schemaOffenders,
};

/** Puts a large batch where those who read find one. */
export async function prepare(target: Target): Promise<void> {
  await ask(target, requestFrame(metadata, 4, { topics: [{ name: LARGE_TOPIC }, { name: "limits-gzip" }] }));
  await sleep(200);
  for (let index = 0; index < 20; index++) {
    await ask(target, produceFrame(LARGE_TOPIC, { count: 1000, size: 1000 }));
  }
}

if (import.meta.main) {
  const [name = "", port, httpPort, topics] = Deno.args;
  const offend = offenders[name];
  if (offend === undefined) throw new Error(`there is no offender "${name}"`);
  console.log(await offend({ port: Number(port), httpPort: Number(httpPort), topics: Number(topics) }));
  Deno.exit(0);
}
