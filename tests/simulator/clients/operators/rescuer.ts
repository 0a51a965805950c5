/**
 * The administrator who restarts partitions whose records were lost with a disk, by an unclean election; nothing else
 * may do that.
 */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { electLeaders } from "../../../../src/common/protocol/messages/43_elect_leaders.ts";
import { SessionClient } from "../client.ts";

const UNCLEAN = 1;
/**
 * How long a partition must have had no leader although all nodes run. A paused node needs seconds to come back, and
 * may have records that all others lost (seed 6303041).
 */
const LEADERLESS_MS = 15_000;

export class Rescuer extends SessionClient {
  readonly isSettled = true;

  /** The partitions that had no leader at the last check. */
  #lost: readonly string[] = [];

  protected async act(): Promise<number> {
    const now = this.#leaderless();
    for (const name of now) if (this.#lost.includes(name)) await this.#elect(name);
    this.#lost = now;
    return LEADERLESS_MS;
  }

  /** The leaderless partitions of topics that may lose acknowledged records. */
  #leaderless(): string[] {
    const { context } = this.options;
    const { cluster, topics } = context;
    if (!context.isOver || !cluster.areUp) return [];
    return [...cluster.newestImage?.topics.byName.values() ?? []].flatMap(({ name, id, partitions }) =>
      topics.promiseOf(name, id).isDurable
        ? []
        : partitions.flatMap(({ leader }, index) => leader < 0 ? [`${name}:${index}`] : [])
    );
  }

  async #elect(partition: string): Promise<void> {
    const { context } = this.options;
    const [topic = "", index] = partition.split(":");
    const response = await this.session.send(electLeaders, {
      electionType: UNCLEAN,
      topicPartitions: [{ topic, partitions: [Number(index)] }],
      timeoutMs: 3000,
    });
    const code = response?.replicaElectionResults[0]?.partitionResult[0]?.errorCode;
    context.note(this.name, "elects", partition, code ?? "unknown");
    context.world.findings.require(
      code !== ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
      "an operator can let a lost partition begin anew",
      () => partition,
    );
  }
}
