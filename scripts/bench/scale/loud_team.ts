/** A worker that exceeds the quotas of one team in one way, and posts how much work the team got done. */

import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { clientOf, loginOf } from "../../../tests/harness/client.ts";
import { Rest } from "../../../tests/harness/rest.ts";
import { sleep } from "../peers/process.ts";

export interface LoudOrder {
  readonly way: keyof typeof WAYS;
  readonly user: string;
  /** The broker that leads the team's topics. */
  readonly address: Address;
  readonly httpUrl: string;
  readonly seconds: number;
}

interface Team {
  readonly user: string;
  readonly rest: Rest;
  connect(): Promise<ClientConnection>;
  idOf(topic: string): Promise<string>;
}

/** `start` prepares one client, and returns its step. A step returns its work in the unit of the quota. */
interface Way {
  readonly clients: number;
  start(team: Team): Promise<() => Promise<number>> | (() => Promise<number>);
}

const WARM_UP_MS = 12_000;
const RECORDS = batch(Array.from({ length: 64 }, () => "x".repeat(1_000)));
const VALUE = "x".repeat(16_000);
let topicCount = 0;

const WAYS = {
  "producers": {
    clients: 20,
    async start({ connect, idOf }) {
      const connection = await connect();
      const topicData = [{ topicId: await idOf("bulk"), partitionData: [{ index: 0, records: RECORDS }] }];
      return async () => {
        const { responses } = await connection.send(produce, {
          transactionalId: null,
          acks: -1,
          timeoutMs: 30_000,
          topicData,
        });
        mustSucceed("cannot produce", responses[0]!.partitionResponses[0]!);
        return RECORDS.length;
      };
    },
  },
  "consumers that reconnect": {
    clients: 4,
    start: ({ connect, idOf }) => async () => {
      const connection = await connect();
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }];
      const topics = [{ topicId: await idOf("backlog"), partitions }];
      const { responses } = await connection.send(fetch, {
        maxWaitMs: 0,
        minBytes: 1,
        maxBytes: 1 << 20,
        topics,
      });
      connection.close();
      // A real consumer takes at least this long to start again.
      await sleep(100);
      return responses[0]?.partitions[0]?.records?.byteLength ?? 0;
    },
  },
  "Metadata requests": {
    clients: 20,
    async start({ connect }) {
      const connection = await connect();
      return () => connection.send(metadata, { topics: null }).then(() => 0);
    },
  },
  "REST producers": {
    clients: 1_100,
    start: ({ user, rest }) => async () => {
      const { status } = await rest.ask("POST", `/topics/${user}.bulk/produce`, { body: { value: VALUE } });
      if (status < 300) return VALUE.length;
      await sleep(1_000);
      return 0;
    },
  },
  "REST searches": {
    clients: 8,
    start: ({ user, rest }) => {
      const filter = encodeURIComponent('value.items.some(item => item.sku == "tea")');
      return () => rest.ask("GET", `/topics/${user}.documents/records?filter=${filter}`).then(() => 0);
    },
  },
  "new topics": {
    clients: 4,
    async start({ user, connect }) {
      const connection = await connect();
      return async () => {
        const name = `${user}.new-${topicCount++}`;
        const topics = [{ name, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }];
        return (await connection.send(createTopics, { topics })).topics[0]!.errorCode === 0 ? 1 : 0;
      };
    },
  },
  "leaked connections": {
    clients: 2,
    start: ({ connect }) => () =>
      connect().then((connection) => connection.send(metadata, { topics: [] })).then(
        () => 0,
        () => sleep(100).then(() => 0),
      ),
  },
} satisfies Record<string, Way>;

self.onmessage = async ({ data }: MessageEvent<LoudOrder>) => {
  const { way, user, address, httpUrl, seconds } = data;
  const cluster = clientOf([address], { login: loginOf(user), requestTimeoutMs: 600_000 });
  const connect = () => ClientConnection.open(address, cluster.options);
  const idOf = async (topic: string) => (await cluster.topic(`${user}.${topic}`)).topicId;
  const team = { user, rest: new Rest(httpUrl, `${user}:${user}`), connect, idOf };
  let work = 0;
  for (let count = 0; count < WAYS[way].clients; count++) {
    const step = await WAYS[way].start(team);
    void (async () => {
      while (true) {
        const done = await step();
        work += done;
      }
    })();
  }
  // The quota allows a burst at first, which does not count.
  await sleep(WARM_UP_MS);
  self.postMessage("started");
  work = 0;
  await sleep(seconds * 1_000);
  self.postMessage(work / seconds);
};
