/** The load of an operator's run: one record after the other with `acks=all`, through any node that responds. */

import { Cluster } from "../../../src/client/cluster.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { parsePeerAddress } from "../../../src/common/platform/network/address.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { batch } from "../../harness/batches.ts";
import type { Prng } from "../prng.ts";

export const TOPIC = "orders";
export const PARTITIONS = 4;
const PAUSE_MS = 150;
const TIMEOUT_MS = 3_000;

export class Writer {
  /** The acknowledged records, as `consume --format %p,%o,%v` prints them. */
  readonly acknowledged: string[] = [];
  /** When each partition last acknowledged a record, on the writer's monotonic clock. */
  readonly #lastMs = new Map<number, number>();
  readonly #platform: Platform;
  #isStopped = false;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Whether every partition has acknowledged a record within the last `ms`. */
  hasWrittenWithin(ms: number): boolean {
    const sinceMs = this.#platform.clock.monotonicMs() - ms;
    return this.#lastMs.size === PARTITIONS && [...this.#lastMs.values()].every((atMs) => atMs > sinceMs);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Each connection begins at a random one of `addresses`, so a node of a second cluster gets records too. */
  async run(addresses: () => readonly string[], prng: Prng): Promise<void> {
    const { clock, timers } = this.#platform;
    for (let count = 0; !this.#isStopped;) {
      const cluster = new Cluster({
        ...this.#platform,
        logger: silentLogger,
        bootstrap: [parsePeerAddress(prng.pick(addresses()))],
        clientId: "writer",
        softwareVersion: "1",
        requestTimeoutMs: TIMEOUT_MS,
        connectTimeoutMs: 500,
      });
      for (let isWritten = true; isWritten && !this.#isStopped;) {
        await timers.sleep(PAUSE_MS);
        const [partition, value] = [count % PARTITIONS, `record-${count++}`];
        // An outage is no finding here. The run checks that writes go on after each procedure.
        const offset = await this.#write(cluster, partition, value).catch(() => null);
        isWritten = offset !== null && count % 40 !== 0;
        if (offset === null) continue;
        this.acknowledged.push(`${partition},${offset},${value}`);
        this.#lastMs.set(partition, clock.monotonicMs());
      }
      cluster.close();
    }
  }

  async #write(cluster: Cluster, index: number, value: string): Promise<number | null> {
    if (cluster.known(TOPIC) === undefined) await cluster.refresh([TOPIC]);
    const leaderId = cluster.known(TOPIC)?.partitions[index]?.leaderId ?? -1;
    if (leaderId < 0) return null;
    const records = batch([{ value, timestamp: Math.round(this.#platform.clock.wallMs()) }]);
    const topicData = [{
      name: TOPIC,
      topicId: cluster.known(TOPIC)!.topicId as never,
      partitionData: [{ index, records }],
    }];
    const { responses } = await cluster.send(leaderId, produce, {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData,
    });
    const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!;
    return errorCode === ErrorCode.NONE ? Number(baseOffset) : null;
  }
}
