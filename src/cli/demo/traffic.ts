/**
 * The sample traffic of `sluice demo`: a producer of shop and sensor records, two consumer groups, one of which pauses
 * to build up lag, and a share group worker whose jobs sometimes fail.
 */

import { createTopic } from "../../tools/admin/topics/change.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import { Producer } from "../../client/producer/producer.ts";
import { ShareWorker } from "../../client/share/worker.ts";
import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { messageOf } from "../../common/core/errors.ts";
import { silentLogger } from "../../common/core/logger.ts";
import { connectToNodes } from "../../node/local_cluster/connect.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Platform, Random } from "../../common/platform/platform.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { deploySampleApplication, REVENUE } from "./sample_application.ts";

const TICK_MS = 250;
/** The period of the wave in which the traffic rises and falls, in milliseconds. */
const WAVE_MS = 60_000;
const RETRY_MS = 1_000;
const JOB_MS = 400;
/** The fraction of job attempts that fail, so that the queue shows retries. */
const JOB_FAILURE_RATE = 0.2;

interface SampleGroup {
  readonly groupId: string;
  readonly topics: readonly SampleTopic[];
  readonly members: number;
  /** The group pauses for this many seconds each minute, so that lag builds up and shrinks again. */
  readonly pauseSeconds: number;
}

const groups: readonly SampleGroup[] = [
  { groupId: "billing", topics: ["orders", "payments"], members: 2, pauseSeconds: 0 },
  { groupId: "analytics", topics: ["orders", "sensor-readings"], members: 3, pauseSeconds: 15 },
];

export class Traffic {
  readonly #platform: Platform;
  readonly #bootstrap: readonly Address[];
  readonly #replicas: number;
  readonly #clusters: Cluster[] = [];
  #worker: ShareWorker | null = null;
  #isStopped = false;

  constructor(platform: Platform, bootstrap: readonly Address[], replicas: number) {
    this.#platform = platform;
    this.#bootstrap = bootstrap;
    this.#replicas = replicas;
  }

  /**
   * Creates the sample topics, registers the schema and deploys the sample stream application. Throws if any of this
   * fails. Then starts the clients, which run in the background until {@link stop} is called.
   */
  async start(registry: Address): Promise<void> {
    const admin = this.#connect("demo-admin");
    const settings = { replicationFactor: this.#replicas, configs: { "retention.bytes": "8MiB" } };
    for (const [topic, { partitions }] of Object.entries({ ...sampleTopics, [REVENUE]: { partitions: 3 } })) {
      await createTopic.run(admin, { topic, partitions, ...settings }).catch((error) => {
        if (!(error instanceof BrokerError) || error.code !== ErrorCode.TOPIC_ALREADY_EXISTS) throw error;
      });
    }
    await deploySampleApplication(admin, { http: this.#platform.http!, registry, replicas: this.#replicas });
    void this.#runUntilStopped(() => this.#produce());
    void this.#runUntilStopped(() => this.#work());
    for (const group of groups) {
      for (let member = 1; member <= group.members; member++) {
        void this.#runUntilStopped(() => this.#consume(group, member));
      }
    }
  }

  /** Stops at once; unfinished requests are dropped. */
  stop(): void {
    this.#isStopped = true;
    this.#worker?.stop();
    for (const cluster of this.#clusters) cluster.close();
  }

  #connect(clientId: string): Cluster {
    const cluster = connectToNodes(this.#platform, this.#bootstrap, { clientId });
    this.#clusters.push(cluster);
    return cluster;
  }

  #disconnect(cluster: Cluster): void {
    cluster.close();
    this.#clusters.splice(this.#clusters.indexOf(cluster), 1);
  }

  /** Retries `work` whenever it fails, because nodes stop and start in the demo. */
  async #runUntilStopped(work: () => Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      try {
        await work();
      } catch (error) {
        silentLogger.debug("sample traffic failed", { reason: messageOf(error) });
      }
      if (!this.#isStopped) await this.#platform.timers.sleep(RETRY_MS);
    }
  }

  async #produce(): Promise<void> {
    const cluster = this.#connect("shop");
    const producer = new Producer(cluster, { lingerMs: 20, deliveryTimeoutMs: 30_000 });
    const { clock, timers, random } = this.#platform;
    try {
      while (!this.#isStopped) {
        const wave = 1 + 0.6 * Math.sin(2 * Math.PI * clock.wallMs() / WAVE_MS);
        for (const topic of Object.keys(sampleTopics) as SampleTopic[]) {
          const count = Math.round(
            sampleTopics[topic].perSecond * wave * TICK_MS / 1_000 * (0.7 + 0.6 * random.next()),
          );
          for (let sent = 0; sent < count; sent++) {
            const { key, value } = sampleRecord(topic, random, clock.wallMs());
            const record = {
              key: encodeUtf8(key),
              value: encodeUtf8(JSON.stringify(value)),
              headers: [],
              partition: undefined,
            };
            await producer.send(topic, record);
          }
        }
        await timers.sleep(TICK_MS);
      }
    } finally {
      producer.abort();
      this.#disconnect(cluster);
    }
  }

  async #work(): Promise<void> {
    const cluster = this.#connect("mailer");
    const { timers, random } = this.#platform;
    this.#worker = new ShareWorker(cluster, {
      topic: "emails" satisfies SampleTopic,
      parallel: 4,
      stopsWhenEmpty: false,
      async handle() {
        await timers.sleep(JOB_MS);
        return random.next() < JOB_FAILURE_RATE
          ? { type: "release", reason: "the mail server is busy" }
          : { type: "accept" };
      },
    });
    try {
      await this.#worker.run();
    } finally {
      this.#disconnect(cluster);
    }
  }

  async #consume({ groupId, topics, pauseSeconds }: SampleGroup, member: number): Promise<void> {
    const cluster = this.#connect(`${groupId}-${member}`);
    const consumer = new GroupConsumer(cluster, {
      groupId,
      topics,
      startAt: { at: "start" },
      sessionTimeoutMs: 10_000,
      heartbeatIntervalMs: 1_000,
      rebalanceTimeoutMs: 30_000,
      autoCommitIntervalMs: 1_000,
      assignors: ["cooperative-sticky"],
    });
    const { clock, timers } = this.#platform;
    try {
      while (!this.#isStopped && await consumer.next() !== null) {
        const second = Math.floor(clock.wallMs() / 1_000) % 60;
        if (second < pauseSeconds) await timers.sleep((pauseSeconds - second) * 1_000);
      }
    } finally {
      await consumer.close().catch(() => {});
      this.#disconnect(cluster);
    }
  }
}

// The records of the sample traffic: orders of a shop, their payments and emails, and sensor readings.

/** The topics, with their average number of records per second. */
const sampleTopics = {
  "orders": { partitions: 6, perSecond: 30 },
  "payments": { partitions: 3, perSecond: 12 },
  "sensor-readings": { partitions: 8, perSecond: 60 },
  "emails": { partitions: 1, perSecond: 3 },
} as const;

export type SampleTopic = keyof typeof sampleTopics;

export interface SampleRecord {
  readonly key: string;
  readonly value: unknown;
}

const goods = ["kettle", "lamp", "notebook", "umbrella", "bicycle bell", "tea, 250 g", "woollen socks"];
const cities = ["Lisbon", "Ghent", "Tampere", "Kraków", "Bologna", "Galway", "Graz"];
const methods = ["card", "transfer", "invoice"];

const makers: Readonly<Record<SampleTopic, (random: Random, nowMs: number) => SampleRecord>> = {
  orders(random, nowMs) {
    const customer = `c-${100 + random.below(200)}`;
    const items = Array.from({ length: 1 + random.below(3) }, () => ({
      article: pick(goods, random),
      quantity: 1 + random.below(4),
      price: price(random),
    }));
    return {
      key: customer,
      value: {
        order: orderId(random),
        customer,
        city: pick(cities, random),
        items,
        placedAt: new Date(nowMs).toISOString(),
      },
    };
  },
  payments(random, nowMs) {
    const order = orderId(random);
    return {
      key: order,
      value: {
        order,
        method: pick(methods, random),
        amount: price(random),
        isSettled: random.next() < 0.95,
        at: new Date(nowMs).toISOString(),
      },
    };
  },
  emails(random) {
    const order = orderId(random);
    return { key: order, value: { order, template: "confirmation" } };
  },
  "sensor-readings"(random, nowMs) {
    const sensor = `sensor-${1 + random.below(40)}`;
    return {
      key: sensor,
      value: {
        sensor,
        celsius: Math.round(150 + 100 * random.next()) / 10,
        humidity: 30 + random.below(50),
        at: nowMs,
      },
    };
  },
};

function sampleRecord(topic: SampleTopic, random: Random, nowMs: number): SampleRecord {
  return makers[topic](random, nowMs);
}

function pick(from: readonly string[], random: Random): string {
  return from[random.below(from.length)]!;
}

function price(random: Random): number {
  return (199 + random.below(9_800)) / 100;
}

function orderId(random: Random): string {
  return `o-${(random.below(1 << 30) + (1 << 30)).toString(36)}`;
}
