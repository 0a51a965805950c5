/**
 * Keeps repeated warnings from flooding the log. A limiter tracks conditions by key. It can wait until a condition has
 * lasted, limits how often the warning is repeated, and reports when the condition has cleared.
 *
 * It uses no timers: the caller reports a condition each time it occurs, usually once for each retry. `count` and
 * `flush` serve a second kind of warning, which states a running total of events.
 */

import { BoundedMap } from "./collections/bounded_map.ts";
import type { LogFields, Logger } from "./logger.ts";

/** How long a node retries before it warns, in milliseconds. A short pause and the failover after it take less. */
export const NODE_GRACE_MS = 15_000;
/** Keys may come from clients, so the oldest condition is dropped beyond this number. */
const MAX_CONDITIONS = 1_000;

export interface WarningPolicy {
  /** How long a condition must last before its first warning. Until then it is logged at debug level. Default: 0. */
  readonly afterMs?: number;
  /** The length of the period in which a condition gets at most `burst` lines. By default the period never ends. */
  readonly repeatMs?: number;
  /** Default: 1. */
  readonly burst?: number;
  /** Whether a change of the field `reason` is logged at once. */
  readonly logsNewReason?: boolean;
  /** The name of the field that counts the lines that were left out before this one. Default: "suppressed". */
  readonly countField?: string;
}

export interface WarningOptions {
  /** Identifies the condition. Default: the message. */
  readonly key?: string;
  /** Default: "warn". */
  readonly level?: "info" | "warn" | "error";
  /** Overrides `afterMs` of the policy. */
  readonly afterMs?: number;
}

export interface WarningLimiterParts {
  readonly clock: { monotonicMs(): number };
  readonly logger: Logger;
}

/** Builds the warning about a counted event. `total` is the number of such events so far. */
export type DescribeTotal = (total: number) => { readonly message: string; readonly fields: LogFields };

interface Condition {
  readonly sinceMs: number;
  periodStartMs: number;
  linesInPeriod: number;
  suppressed: number;
  total: number;
  /** The last line that was logged. */
  logged: { readonly message: string; readonly fields: LogFields } | null;
  /** Describes the last counted event, unless it has been logged. */
  pending: DescribeTotal | null;
}

/** The policy for messages that clients can trigger at any rate. */
export function perSecond(lines: number): WarningPolicy {
  return { repeatMs: 1_000, burst: lines, countField: "leftOut" };
}

export class WarningLimiter {
  readonly #parts: WarningLimiterParts;
  readonly #policy: WarningPolicy;
  readonly #conditions = new BoundedMap<string, Condition>(MAX_CONDITIONS);

  /** Without a policy, each condition is logged once until it has cleared. */
  constructor(parts: WarningLimiterParts, policy: WarningPolicy = {}) {
    this.#parts = parts;
    this.#policy = policy;
  }

  /** Reports that a condition holds, and logs it if the policy allows. */
  warn(
    message: string,
    fields: LogFields = {},
    { key = message, level = "warn", afterMs = this.#policy.afterMs ?? 0 }: WarningOptions = {},
  ): void {
    const { clock, logger } = this.#parts;
    const { logsNewReason = false, countField = "suppressed" } = this.#policy;
    const condition = this.#conditionOf(key);
    if (clock.monotonicMs() - condition.sinceMs < afterMs) return logger.debug(message, fields);
    const hasNewReason = logsNewReason && fields["reason"] !== condition.logged?.fields["reason"];
    if (!this.#takeLine(condition) && !hasNewReason) {
      condition.suppressed++;
      return;
    }
    const { suppressed } = condition;
    condition.suppressed = 0;
    condition.logged = { message, fields };
    logger[level](message, suppressed === 0 ? fields : { ...fields, [countField]: suppressed });
  }

  /** Ends one condition, or all of them. Logs an info line for each one that was logged, with `message` if given. */
  clear({ key, message }: { readonly key?: string; readonly message?: string } = {}): void {
    if (this.#conditions.size === 0) return;
    for (const one of key === undefined ? [...this.#conditions.keys()] : [key]) {
      const logged = this.#conditions.get(one)?.logged;
      this.#conditions.delete(one);
      if (!logged) continue;
      const { reason: _, ...fields } = logged.fields;
      if (message !== undefined) this.#parts.logger.info(message, fields);
      else this.#parts.logger.info("an earlier problem has cleared", { problem: logged.message, ...fields });
    }
  }

  /** Forgets all conditions without saying that they have cleared. */
  reset(): void {
    this.#conditions.clear();
  }

  /** Counts an event whose warning states the total. If the policy allows no line now, {@link flush} logs it later. */
  count(key: string, describe: DescribeTotal): void {
    const condition = this.#conditionOf(key);
    condition.total++;
    condition.pending = describe;
    this.#logTotal(condition, false);
  }

  totalOf(key: string): number {
    return this.#conditions.get(key)?.total ?? 0;
  }

  /** Logs the totals that have grown since their last warning. With `isLast`, the rate limit is ignored. */
  flush({ isLast = false }: { readonly isLast?: boolean } = {}): void {
    for (const condition of this.#conditions.values()) this.#logTotal(condition, isLast);
  }

  #logTotal(condition: Condition, isForced: boolean): void {
    if (condition.pending === null || !(isForced || this.#takeLine(condition))) return;
    const { message, fields } = condition.pending(condition.total);
    condition.pending = null;
    this.#parts.logger.warn(message, fields);
  }

  /** Uses up one line of the current period. Returns false if none is left. */
  #takeLine(condition: Condition): boolean {
    const { repeatMs = Infinity, burst = 1 } = this.#policy;
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - condition.periodStartMs >= repeatMs) {
      condition.periodStartMs = nowMs;
      condition.linesInPeriod = 0;
    }
    return condition.linesInPeriod++ < burst;
  }

  #conditionOf(key: string): Condition {
    const conditions = this.#conditions;
    let condition = conditions.get(key);
    if (condition !== undefined) return condition;
    condition = {
      sinceMs: this.#parts.clock.monotonicMs(),
      periodStartMs: -Infinity,
      linesInPeriod: 0,
      suppressed: 0,
      total: 0,
      logged: null,
      pending: null,
    };
    conditions.set(key, condition);
    return condition;
  }
}
