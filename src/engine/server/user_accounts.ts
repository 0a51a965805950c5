/** Counts the connections and the traffic of each user. The cluster's own work belongs to no user. */

import type { UserSample } from "../../common/metrics/samples.ts";
import type { Principal } from "../../common/security/principal.ts";

/** An account without connections is dropped after this time, so that memory follows the live users. */
const IDLE_MS = 3_600_000;
/** Beyond this number of accounts, those without connections are dropped at the next sweep. */
const MAX_KEPT = 10_000;

const COUNTERS = ["requests", "receivedBytes", "sentBytes", "throttleMs"] as const;
type Counters = Record<(typeof COUNTERS)[number], number>;
const zero = (): Counters => ({ requests: 0, receivedBytes: 0, sentBytes: 0, throttleMs: 0 });

/** An open connection of a user. */
export interface HeldConnection {
  readonly listener: string;
  readonly client: string;
  readonly principal: Principal;
  readonly idle: boolean;
  readonly lastActiveMs: number;
  readonly isDraining: boolean;
  drain(): void;
}

export class UserAccount {
  readonly user: string;
  readonly connections = new Set<HeldConnection>();
  readonly counters = zero();
  /** The counters at the last sample. */
  sampled = zero();
  /** When a sweep first found the account without connections; null since it has had one. */
  idleSinceMs: number | null = null;

  constructor(user: string) {
    this.user = user;
  }
}

export class UserAccounts {
  readonly #accounts = new Map<string, UserAccount>();
  /** What users have added while they had no series of their own. So this sum never falls, as a counter must not. */
  readonly #others = zero();

  of(user: string): UserAccount {
    let account = this.#accounts.get(user);
    if (account === undefined) this.#accounts.set(user, account = new UserAccount(user));
    account.idleSinceMs = null;
    return account;
  }

  all(): Iterable<UserAccount> {
    return this.#accounts.values();
  }

  /** Returns the `limit` users with the most bytes, and the sum of the others, whose `user` is null. */
  sample(limit: number): UserSample[] {
    const bytesOf = ({ counters }: UserAccount) => counters.receivedBytes + counters.sentBytes;
    const accounts = [...this.#accounts.values()].sort((a, b) => bytesOf(b) - bytesOf(a));
    let connections = 0;
    for (const account of accounts.slice(limit)) {
      connections += account.connections.size;
      for (const name of COUNTERS) this.#others[name] += account.counters[name] - account.sampled[name];
    }
    for (const account of accounts) account.sampled = { ...account.counters };
    const named = accounts.slice(0, limit)
      .map(({ user, counters, connections }) => ({ user, ...counters, connections: connections.size }));
    const hasOthers = accounts.length > limit || this.#others.requests > 0;
    return hasOthers ? [...named, { user: null, ...this.#others, connections }] : named;
  }

  dropIdle(nowMs: number): void {
    for (const account of this.#accounts.values()) {
      if (account.connections.size > 0) continue;
      account.idleSinceMs ??= nowMs;
      const isExpired = nowMs - account.idleSinceMs >= IDLE_MS || this.#accounts.size > MAX_KEPT;
      if (isExpired) this.#accounts.delete(account.user);
    }
  }
}
