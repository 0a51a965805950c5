/**
 * The fault rules of a test broker, and their hit counts. Rules exist only in memory.
 *
 * The tools add a rule to every running broker, and its count applies to the cluster as a whole. Before a broker applies
 * a rule, it therefore asks the live brokers in the order of their ids. The first one that has the rule counts the hit,
 * and the others copy its count, so that they can continue when it stops.
 *
 * A broker that was stopped or fenced has missed changes, so it copies the rules of the others when it is unfenced.
 */

import { BrokerError } from "../../../client/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { alterFaults, countFaultHit, type FaultRule } from "../../../common/protocol/own/test_controls.ts";
import type { Peers } from "../../../engine/broker/peers.ts";

export const MAX_FAULT_RULES = 1_000;

interface RulesParts {
  readonly nodeId: NodeId;
  readonly peers: Pick<Peers, "send">;
  aliveBrokers(): readonly NodeId[];
}

/** The result of counting a hit on one broker. `hits` is -1 if that broker does not have the rule. */
interface Count {
  readonly isCounted: boolean;
  readonly hits: number;
}

const NO_RULE: Count = { isCounted: false, hits: -1 };

const ALL_RULES = Symbol("all rules");

interface Entry {
  rule: FaultRule;
  /** The functions that end the running delays of this rule. */
  readonly onRemoved: Set<() => void>;
}

export class FaultRules {
  /** Requests must wait for this copy of the other brokers' rules; null if none is in progress. */
  copying: Promise<void> | null = null;
  readonly #parts: RulesParts;
  readonly #entries = new Map<string, Entry>();
  /** The rules that a tool has changed during a copy. The other brokers may not have these changes yet. */
  #changed: Set<string | typeof ALL_RULES> | null = null;

  constructor(parts: RulesParts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#entries.size;
  }

  onMetadata({ brokers }: Pick<MetadataChange, "brokers">): void {
    const { nodeId, aliveBrokers } = this.#parts;
    if (!brokers.has(nodeId) || !aliveBrokers().includes(nodeId)) return;
    this.copying ??= this.#copy().finally(() => this.copying = null);
  }

  async #copy(): Promise<void> {
    const { nodeId, aliveBrokers } = this.#parts;
    const before = this.list();
    const changed = this.#changed = new Set();
    const lists = await Promise.all(
      aliveBrokers().filter((id) => id !== nodeId).map((id) => this.#rulesOf(id)),
    );
    this.#changed = null;
    if (lists.every((rules) => rules === null) || changed.has(ALL_RULES)) return;
    const current = lists.flatMap((rules) => rules ?? []).filter(({ id }) => !changed.has(id));
    const ids = new Set(current.map(({ id }) => id));
    for (const { id } of before) if (!ids.has(id) && !changed.has(id)) this.remove(id);
    for (const rule of current) this.count(this.add(rule).id, rule.hits);
  }

  /** Resolves with null if the broker is unreachable, or is no test broker. */
  async #rulesOf(broker: NodeId): Promise<readonly FaultRule[] | null> {
    try {
      const { errorCode, rules } = await this.#parts.peers.send(broker, alterFaults, { action: "list" });
      return errorCode === ErrorCode.NONE ? rules : null;
    } catch (error) {
      if (error instanceof NetworkError || error instanceof BrokerError) return null;
      throw error;
    }
  }

  /** All rules, oldest first. */
  list(): FaultRule[] {
    return Array.from(this.#entries.values(), ({ rule }) => rule);
  }

  /** The rules for an API that are not used up, oldest first. */
  activeFor(api: string): FaultRule[] {
    return this.list().filter((rule) => rule.api === api && !isUsedUp(rule));
  }

  /** Adds a valid rule, and returns it. A repeated request for the same id changes nothing. */
  add(rule: FaultRule): FaultRule {
    const entry = this.#entries.get(rule.id) ?? { rule: { ...rule, hits: 0 }, onRemoved: new Set() };
    this.#entries.set(rule.id, entry);
    this.#changed?.add(rule.id);
    return entry.rule;
  }

  /** Removes a rule, and returns it if it existed. */
  remove(id: string): FaultRule[] {
    this.#changed?.add(id);
    const entry = this.#entries.get(id);
    if (entry === undefined) return [];
    this.#entries.delete(id);
    for (const task of [...entry.onRemoved]) task();
    return [entry.rule];
  }

  clear(): FaultRule[] {
    this.#changed?.add(ALL_RULES);
    return this.list().flatMap(({ id }) => this.remove(id));
  }

  /** Calls `task` when the rule is removed, or at once if it is gone. Returns a function that cancels the task. */
  onRemoved(id: string, task: () => void): () => void {
    const tasks = this.#entries.get(id)?.onRemoved;
    if (tasks === undefined) task();
    tasks?.add(task);
    return () => void tasks?.delete(task);
  }

  /** Counts a hit in the whole cluster. Resolves with false if the rule is used up or removed. */
  async claim(id: string): Promise<boolean> {
    const { nodeId, aliveBrokers } = this.#parts;
    let decision = NO_RULE;
    for (const broker of [...new Set([...aliveBrokers(), nodeId])].sort((a, b) => a - b)) {
      const count = broker === nodeId
        ? this.count(id, decision.hits)
        : await this.#countOn(broker, id, decision);
      if (decision.hits === -1) decision = count;
    }
    return decision.isCounted;
  }

  /** Counts a hit on this broker, or copies `hits` if another broker has counted it (that is, unless it is -1). */
  count(id: string, hits: number): Count {
    const entry = this.#entries.get(id);
    if (entry === undefined) return NO_RULE;
    const { rule } = entry;
    const isCounted = hits === -1 && !isUsedUp(rule);
    entry.rule = { ...rule, hits: isCounted ? rule.hits + 1 : Math.max(rule.hits, hits) };
    return { isCounted, hits: entry.rule.hits };
  }

  async #countOn(broker: NodeId, id: string, { hits }: Count): Promise<Count> {
    try {
      const response = await this.#parts.peers.send(broker, countFaultHit, { id, hits });
      if (response.errorCode === ErrorCode.NONE) return response;
      throw new Error(`broker ${broker} cannot count a fault: ${errorInfo(response.errorCode).name}`);
    } catch (error) {
      // Tests stop and disconnect brokers on purpose, and the next broker has the same count.
      if (error instanceof NetworkError) return NO_RULE;
      throw error;
    }
  }
}

function isUsedUp({ count, hits }: FaultRule): boolean {
  return count !== -1 && hits >= count;
}
