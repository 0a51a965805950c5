/** One round of the soak. It uses new names for everything, and removes what does not expire by itself. */

import assert from "node:assert/strict";
import { connect } from "../../src/package/client/client.ts";
import { eventually } from "../../tests/harness/eventually.ts";

export type Client = Awaited<ReturnType<typeof connect>>;

export interface Target {
  readonly bootstrap: string;
  readonly httpUrl: string;
  /** The client that lives as long as the soak. */
  readonly client: Client;
  /** A client of the cluster that is mirrored. */
  readonly source: Client;
}

const RECORDS = Array.from({ length: 20 }, (_, index) => ({ key: `key-${index}`, value: "x".repeat(1_000) }));
const SHORT_RETENTION = { "retention.ms": "20000", "segment.ms": "5000" };

/** Creates the topics that live as long as the soak. */
export async function prepare({ client: { admin }, source }: Target, sourceBootstrap: string): Promise<void> {
  await admin.createTopic({ topic: "moving", partitions: 3, replicationFactor: 2, configs: SHORT_RETENTION });
  await admin.createTopic({
    topic: "tiered",
    configs: { ...SHORT_RETENTION, "remote.storage.enable": "true", "local.retention.ms": "1000" },
  });
  await source.admin.createTopic({ topic: "mirrored", configs: SHORT_RETENTION });
  await admin.createMirror({ mirror: "soak", source: sourceBootstrap });
}

export async function churn(target: Target, round: number): Promise<void> {
  await Promise.all([
    useNewTopic(target, `round-${round}`),
    useNewSchema(target, round),
    moveReplicas(target, round),
    target.client.send("tiered", RECORDS),
    target.source.send("mirrored", RECORDS),
  ]);
}

async function useNewTopic({ bootstrap, client }: Target, topic: string): Promise<void> {
  await client.admin.createTopic({ topic, partitions: 2 });
  await client.send(topic, RECORDS);
  const visitor = await connect(bootstrap, { clientId: topic });
  await visitor.transaction(topic, (transaction) => transaction.send(topic, RECORDS));
  const total = 2 * RECORDS.length;
  const consume = async (protocol: "classic" | "consumer") => {
    let count = 0;
    for await (const _ of client.consume(topic, { group: `${topic}-${protocol}`, protocol })) {
      if (++count === total) break;
    }
  };
  const { promise: worked, resolve } = Promise.withResolvers<void>();
  let jobs = 0;
  visitor.work(topic, { group: `${topic}-share` }, () => ++jobs === total && resolve());
  await Promise.all([consume("classic"), consume("consumer"), worked]);
  await visitor.close();
  for (const type of ["classic", "consumer", "share"]) {
    await client.admin.deleteGroup({ group: `${topic}-${type}` });
  }
  // As in Kafka, the configs of a group outlast it.
  const group = `${topic}-share`;
  const { configs } = await client.admin.describeGroupConfigs({ group });
  const resets = configs.filter(({ source }) => source === "group").map(({ name }) => [name, null]);
  assert.notEqual(resets.length, 0, "a worker configures its group");
  await client.admin.alterGroupConfigs({ group, configs: Object.fromEntries(resets) });
  for (const name of [topic, `dlq.${topic}-share`]) {
    await client.admin.deleteTopic({ topic: name, force: true });
  }
}

async function useNewSchema({ httpUrl }: Target, round: number): Promise<void> {
  const request = async (method: string, suffix: string, body: string | null = null) => {
    const headers = { "content-type": "application/json" };
    const response = await fetch(`${httpUrl}/subjects/subject-${round}${suffix}`, { method, headers, body });
    assert(response.ok, await response.text());
  };
  const schema = JSON.stringify({ type: "record", name: `Round${round}`, fields: [] });
  await request("POST", "/versions", JSON.stringify({ schema }));
  await request("DELETE", "");
  await request("DELETE", "?permanent=true");
}

/** Each partition loses its leader, and gets one new replica. */
async function moveReplicas({ client }: Target, round: number): Promise<void> {
  const partitions = [0, 1, 2].map((partition) => ({
    topic: "moving",
    partition,
    replicas: [0, 1].map((index) => 1 + (round + partition + index) % 3),
  }));
  await client.send("moving", RECORDS);
  await client.admin.reassignPartitions({ partitions });
  await eventually(async () =>
    assert.doesNotMatch(JSON.stringify(await client.admin.listReassignments()), /"partition"/)
  );
}
