/** Adds random fault rules to the brokers while faults happen, as a test would, and clears them afterwards. */

import { ErrorCode, errorInfo, type ErrorName } from "../../../../src/common/protocol/error_codes.ts";
import { errorsOf, FAULT_APIS, problemOfRule } from "../../../../src/common/protocol/fault_apis.ts";
import { alterFaults, type FaultRule } from "../../../../src/common/protocol/own/test_controls.ts";
import type { Encodable } from "../../../../src/common/protocol/schema.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { Session } from "../session.ts";

/** Every client must recover from these errors, and from the retriable ones. */
const RECOVERABLE: readonly string[] = ["REBALANCE_IN_PROGRESS", "UNKNOWN_MEMBER_ID", "ILLEGAL_GENERATION"];
/** The checkers take these errors for facts about a topic or its records, which a rule makes up. */
const STATEMENTS: readonly string[] = ["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID", "CORRUPT_MESSAGE"];

/** The APIs on which most guarantees depend are drawn more often. */
const APIS = [
  ...FAULT_APIS.keys(),
  ...Array(8).fill("produce"),
  "fetch",
  "fetch",
  "offset-commit",
  "end-txn",
];

export class RuleSetter extends Client {
  readonly #session: Session;
  #added = 0;
  #hasRules = false;
  /** The most hits that any broker has reported for each rule. */
  readonly #hits = new Map<string, number>();

  constructor(options: ClientOptions) {
    super(options);
    this.#session = new Session(options, "node");
  }

  get isSettled(): boolean {
    return !this.#hasRules;
  }

  protected close(): void {
    this.#session.close();
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    if (context.phase === "faults" && !context.isOver) {
      this.#hasRules = true;
      await this.#sendToAll(
        prng.chance(0.05) ? { action: "clear" } : { action: "add", rule: this.#drawRule() },
      );
      return prng.below(300);
    }
    if (this.#hasRules && await this.#sendToAll({ action: "clear" })) {
      this.#hasRules = false;
      const hits = [...this.#hits.values()].reduce((sum, one) => sum + one, 0);
      context.note(this.name, "cleared", this.#added, "rules with", hits, "hits");
    }
    return 50;
  }

  /** Returns whether every broker has responded. */
  async #sendToAll(request: Encodable<typeof alterFaults.request>): Promise<boolean> {
    const { context } = this.options;
    const responses = await Promise.all(context.addresses.map(async (address) => {
      const connection = await this.#session.connectionTo(address);
      return connection && await this.#session.sendOn(connection, alterFaults, request);
    }));
    for (const { errorCode, errorMessage, rules } of responses.filter((one) => one !== null)) {
      context.world.findings.require(
        errorCode === ErrorCode.NONE,
        "valid rules are accepted",
        () => `${errorMessage}`,
      );
      for (const { id, hits } of rules) this.#hits.set(id, Math.max(hits, this.#hits.get(id) ?? 0));
    }
    return !responses.includes(null);
  }

  #drawRule(): FaultRule {
    const { prng, context } = this.options;
    while (true) {
      const api: string = prng.pick(APIS);
      const errors = errorsOf(FAULT_APIS.get(api)!).filter((name) =>
        RECOVERABLE.includes(name) ||
        (errorInfo(ErrorCode[name as ErrorName]).retriable && !STATEMENTS.includes(name))
      );
      const effect = prng.pick(["error", "error", "lose", "delay"]);
      const rule: FaultRule = {
        id: `rule-${this.#added}`,
        api,
        topic: prng.chance(0.3) ? prng.pick(context.topics.present())?.name ?? null : null,
        partition: prng.chance(0.2) ? prng.below(2) : -1,
        group: null,
        transactionalId: null,
        clientId: null,
        broker: -1,
        error: effect === "error" ? prng.pick(errors) ?? null : null,
        afterAppend: prng.chance(0.3),
        loseResponse: effect === "lose",
        delayMs: effect === "delay" || prng.chance(0.1) ? 1 + prng.below(prng.pick([20, 1000])) : 0,
        count: 1 + prng.below(prng.pick([1, 5, 20])),
        hits: 0,
      };
      if (problemOfRule(rule) !== null) continue;
      this.#added++;
      context.note(this.name, "adds", JSON.stringify(rule));
      return rule;
    }
  }
}
