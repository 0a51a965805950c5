/**
 * Manages the users who are logged in to one cluster through `sluice dashboard`. The cluster checks each password, and
 * each user gets their own connections. So the cluster's ACLs decide all permissions.
 */

import { createHmac } from "node:crypto";
import { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { type RemoteAccess, Site, type SiteOptions } from "./site.ts";

/**
 * The maximum number of users with open connections. If there are more, the user who has been idle the longest must log
 * in again.
 */
const MAX_USERS = 100;
/** How long a password counts as valid before the cluster is asked again, in milliseconds. */
const RECHECK_MS = 60_000;

interface LoggedIn {
  readonly digest: string;
  readonly access: RemoteAccess;
  readonly site: Site;
  checkedMs: number;
}

/** Creates the client settings with which a user connects to the cluster. It does not connect yet. */
export type AccessFor = (name: string, password: string) => Promise<RemoteAccess>;

export class Logins {
  readonly #accessFor: AccessFor;
  readonly #siteOptions: SiteOptions;
  readonly #clock: Platform["clock"];
  readonly #secret: Uint8Array;
  /** The logged-in users by name, least recently used first. */
  readonly #users = new Map<string, LoggedIn>();

  constructor(
    accessFor: AccessFor,
    siteOptions: SiteOptions,
    { clock, random }: Pick<Platform, "clock" | "random">,
  ) {
    this.#accessFor = accessFor;
    this.#siteOptions = siteOptions;
    this.#clock = clock;
    this.#secret = random.bytes(32);
  }

  /**
   * Returns the digest of a user's password. If `password` is omitted, returns the digest that was saved at the user's
   * login, or null if the user is not logged in.
   */
  digestOf(name: string, password?: string): string | null {
    if (password === undefined) return this.#users.get(name)?.digest ?? null;
    return createHmac("sha256", this.#secret).update(JSON.stringify([name, password])).digest("hex");
  }

  /**
   * Checks the password with the cluster and, if it is accepted, logs the user in. That replaces a login with another
   * password, and may evict another user. Throws when the cluster is unreachable.
   */
  async check(name: string, password: string): Promise<boolean> {
    // Rejects control characters, because the name and password are passed in a JAAS config line, which cannot hold
    // them.
    if (/\p{Cc}/u.test(name + password)) return false;
    const digest = this.digestOf(name, password)!;
    if (this.digestOf(name) === digest) return await this.siteOf(name) !== null;
    const access = await this.#accessFor(name, password);
    if (!await isAccepted(access)) return false;
    // A concurrent request with the same password may already have logged the user in.
    if (this.digestOf(name) === digest) return true;
    this.#drop(
      this.#users.has(name) || this.#users.size < MAX_USERS ? name : this.#users.keys().next().value!,
    );
    this.#users.set(name, {
      digest,
      access,
      site: new Site(access, this.#siteOptions),
      checkedMs: this.#clock.monotonicMs(),
    });
    return true;
  }

  /**
   * Returns the `Site` object that serves the dashboard for this user. Returns null if the user is not logged in, or if
   * the cluster no longer accepts the password.
   */
  async siteOf(name: string): Promise<Site | null> {
    const user = this.#users.get(name);
    if (user === undefined) return null;
    this.#users.delete(name);
    this.#users.set(name, user);
    if (this.#clock.monotonicMs() - user.checkedMs < RECHECK_MS) return user.site;
    if (await isAccepted(user.access)) {
      user.checkedMs = this.#clock.monotonicMs();
      return user.site;
    }
    if (this.#users.get(name) === user) this.#drop(name);
    return null;
  }

  async close(): Promise<void> {
    const closing = [...this.#users.values()].map(({ site }) => site.close());
    this.#users.clear();
    await Promise.all(closing);
  }

  #drop(name: string): void {
    void this.#users.get(name)?.site.close();
    this.#users.delete(name);
  }
}

/** Returns whether the cluster accepts these credentials, by logging in on a new connection. */
async function isAccepted({ options }: RemoteAccess): Promise<boolean> {
  const cluster = new Cluster(options);
  try {
    await cluster.refresh([]);
    return true;
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error;
    options.logger.warn("the cluster rejected a user's credentials", { reason: error.message });
    return false;
  } finally {
    cluster.close();
  }
}
