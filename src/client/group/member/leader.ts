/** The work of a group's leader: assigns partitions, and checks whether topics have new partitions. */

import { messageOf } from "../../../common/core/errors.ts";
import type { Cluster } from "../../cluster.ts";
import type { Assignments, Assignor, AssignorMember } from "../assignors/assignor.ts";

export class Leader {
  readonly #cluster: Cluster;
  /** The topics that any member subscribes to. Each maps to the partition count that the last lookup returned. */
  #counts: ReadonlyMap<string, number> = new Map();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Records the partition counts of the members' topics, so that {@link whatChanged} can detect changes later. */
  async watch(members: readonly AssignorMember[]): Promise<void> {
    const topics = new Set(members.flatMap(({ subscription }) => [...subscription.topics]));
    this.#counts = await this.#count(topics);
  }

  /** Finds the partitions of all topics and assigns them. */
  async assign(assignor: Assignor, members: readonly AssignorMember[]): Promise<Assignments> {
    await this.watch(members);
    const existing = new Map([...this.#counts].filter(([, count]) => count > 0));
    return assignor.assign(existing, members);
  }

  /**
   * Returns the reason why a new assignment is needed, or null. Never rejects. If the cluster does not respond, the
   * method assumes that nothing has changed.
   */
  async whatChanged(): Promise<string | null> {
    try {
      const now = await this.#count(this.#counts.keys());
      for (const [topic, count] of now) {
        const before = this.#counts.get(topic);
        if (before !== count) return `topic "${topic}" has ${count} partitions instead of ${before}`;
      }
    } catch (error) {
      this.#cluster.options.logger.debug("failed to check for new partitions", { reason: messageOf(error) });
    }
    return null;
  }

  /** The number of partitions of each topic; 0 for those that do not exist. */
  async #count(topics: Iterable<string>): Promise<ReadonlyMap<string, number>> {
    const names = [...topics];
    if (names.length === 0) return new Map();
    await this.#cluster.refresh(names);
    return new Map(names.map((name) => [name, this.#cluster.known(name)?.partitions.length ?? 0]));
  }
}
