/** Follows the committed records of a topic from its beginning. */

import { rackOf } from "../../cluster/cluster_plan.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { Transactions } from "../../model/transactions.ts";
import type { ClientOptions } from "../client_context.ts";
import { SessionClient } from "../client.ts";
import { CommittedReader } from "./committed_reader.ts";

/** A reader, and the offset that it must reach in this round. */
interface Following {
  readonly reader: CommittedReader;
  /** Where the log ended when the round began; -1 before that is known. */
  goal: number;
}

export class CommittedConsumer extends SessionClient {
  readonly #transactions: Transactions;
  readonly #followed: readonly Following[];
  #round = -1;

  constructor(options: ClientOptions, topic: KnownTopic, transactions: Transactions) {
    super(options);
    this.#transactions = transactions;
    const { context, prng } = options;
    const rackId = context.cluster.plan.hasRacks ? rackOf(prng.below(100)) : "";
    this.#followed = Array.from({ length: topic.partitions }, (_, partition) => ({
      reader: new CommittedReader(context, this.session, { topic, partition, rackId }),
      goal: -1,
    }));
  }

  /** All transactions from the time of the faults have ended: the last stable offset is not blocked. */
  get isSettled(): boolean {
    const { phase, round } = this.options.context;
    return (phase !== "healed" || round === this.#round) && this.#behind.length === 0;
  }

  /** The readers that have not reached their goal for this phase. */
  get #behind(): readonly Following[] {
    const isHealed = this.options.context.phase === "healed";
    return this.#followed.filter(({ reader, goal }) =>
      isHealed ? goal < 0 || reader.position < goal : !reader.isAtEnd
    );
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    if (context.phase === "healed" && context.round !== this.#round) {
      this.#round = context.round;
      for (const each of this.#followed) each.goal = -1;
    }
    // A read ends with its segment, and segments may be small. A consumer that rests after each falls further and
    // further behind the producers, so without faults it polls again at once, as real consumers do.
    const behind = context.phase === "faults" ? [] : this.#behind;
    for (const each of behind.length > 0 ? behind : this.#followed) await this.#follow(each);
    return behind.length > 0 ? prng.below(20) : context.pace * prng.below(200);
  }

  async #follow(each: Following): Promise<void> {
    const { context, prng } = this.options;
    const { reader } = each;
    if (context.phase === "faults" && prng.chance(0.05)) reader.position = 0;
    const limits = { maxWaitMs: prng.pick([0, 10, 500]), maxBytes: prng.pick([1, 500, 20_000, 1_000_000]) };
    const { answers } = reader;
    for (const record of await reader.read(limits)) this.#transactions.onRead(reader.place, record);
    if (each.goal < 0 && this.#round >= 0 && reader.answers > answers) each.goal = reader.highWatermark;
  }
}
