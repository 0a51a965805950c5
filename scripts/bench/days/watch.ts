/** What a small client notices of a cluster: how long its records and its requests wait, and which leaders move. */

import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { connect } from "../../../src/package/client/client.ts";
import { decodeAnswer, exchange } from "../peers/probe.ts";
import { sleep } from "../peers/process.ts";
import { requestFrame } from "../shared/load.ts";
import { quantile } from "../shared/statistics.ts";

const INTERVAL_MS = 20;
const METADATA_INTERVAL_MS = 500;

/** The leader and the number of replicas in sync of each partition, as the first broker that answers sees them. */
export async function partitionsOf(ports: readonly number[], topic: string) {
  const frame = requestFrame(metadata, 9, { topics: [{ name: topic }], allowAutoTopicCreation: false });
  const ask = async (port: number) => {
    using connection = await Deno.connect({ hostname: "127.0.0.1", port });
    return decodeAnswer(metadata, await exchange(connection, frame)).topics[0]!.partitions;
  };
  const found = await ports.slice(1).reduce((asked, port) => asked.catch(() => ask(port)), ask(ports[0]!));
  return new Map(
    found.map((one) => [one.partitionIndex, { leader: one.leaderId, inSync: one.isrNodes.length }]),
  );
}

export class Watch implements AsyncDisposable {
  /** The milliseconds until a record was acknowledged, and until a node answered ApiVersions, which needs no disk. */
  #acks: number[] = [];
  #answers: number[] = [];
  #moved = 0;
  #dropped = 0;
  #isStopped = false;
  readonly #loops: Promise<void>[];

  /** Writes to `partitions` of `topic`. The changes of leaders are counted only with `countsChanges`. */
  constructor(
    ports: readonly number[],
    { topic, partitions, countsChanges }: {
      topic: string;
      partitions: readonly number[];
      countsChanges: boolean;
    },
  ) {
    this.#loops = [
      this.#write(ports, topic, partitions),
      ...ports.map((port) => this.#ask(port)),
      ...countsChanges ? [this.#countChanges(ports, topic)] : [],
    ];
  }

  /** Describes the time since the last call. */
  take(): string {
    const times = (values: readonly number[]) =>
      `p99 ${quantile(values, 0.99).toFixed(0)} ms, longest ${quantile(values, 1).toFixed(0)} ms`;
    const text = `acknowledged: ${times(this.#acks)}; answered: ${times(this.#answers)}`;
    const changes = this.#moved + this.#dropped > 0
      ? `; ${this.#moved} leaders moved, ${this.#dropped} replicas dropped`
      : "";
    [this.#acks, this.#answers, this.#moved, this.#dropped] = [[], [], 0, 0];
    return text + changes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  async #write(ports: readonly number[], topic: string, partitions: readonly number[]): Promise<void> {
    await using client = await connect(ports.map((port) => `127.0.0.1:${port}`).join(","));
    for (let count = 0; !this.#isStopped; count++) {
      const startMs = performance.now();
      void client.send(topic, { partition: partitions[count % partitions.length]!, value: "x".repeat(100) })
        .then(() => this.#acks.push(performance.now() - startMs));
      await sleep(INTERVAL_MS);
    }
  }

  async #ask(port: number): Promise<void> {
    const frame = requestFrame(apiVersions, 0, {});
    while (!this.#isStopped) {
      try {
        using connection = await Deno.connect({ hostname: "127.0.0.1", port });
        while (!this.#isStopped) {
          const startMs = performance.now();
          await exchange(connection, frame);
          this.#answers.push(performance.now() - startMs);
          await sleep(INTERVAL_MS);
        }
      } catch {
        // The node is being restarted.
        await sleep(METADATA_INTERVAL_MS);
      }
    }
  }

  async #countChanges(ports: readonly number[], topic: string): Promise<void> {
    for (let before = await partitionsOf(ports, topic); !this.#isStopped;) {
      await sleep(METADATA_INTERVAL_MS);
      const now = await partitionsOf(ports, topic);
      for (const [index, { leader, inSync }] of before) {
        if (now.get(index)?.leader !== leader) this.#moved++;
        if ((now.get(index)?.inSync ?? 0) < inSync) this.#dropped++;
      }
      before = now;
    }
  }
}
