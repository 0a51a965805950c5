/**
 * Keeps a {@link RestContext} for each user and host that has sent a request. A context holds Kafka clients with that
 * identity, so that the brokers apply the user's ACLs. Contexts have no idle timeout; they close on eviction and at
 * shutdown.
 */

import { inAccount } from "../../../common/core/work/meter.ts";
import type { Client } from "../../../common/security/acl/authorizer.ts";
import type { ConsoleContext } from "../context.ts";
import { ANY_HOST, identityOf, type Sender } from "../sender.ts";
import { RestContext } from "./context.ts";
import { type SharedResources, sharedResources } from "./shared.ts";

/** Beyond this number, the contexts that have been idle longest are closed. Each holds connections to brokers. */
const MAX_CONTEXTS = 256;
/**
 * The further hosts of a user share one context, unless an ACL tells hosts apart. A fleet of producers would otherwise
 * open new connections for each request.
 */
const MAX_HOSTS_PER_USER = 32;

interface Entry {
  readonly client: Client;
  readonly rest: RestContext;
  /** The number of requests in progress. */
  requests: number;
  /** The sequence number of the last request. */
  lastUse: number;
}

export class UserContexts {
  readonly #shared: SharedResources;
  /** The entries by user name, and then by host. */
  readonly #users = new Map<string, Map<string, Entry>>();
  #uses = 0;

  constructor(http: ConsoleContext) {
    this.#shared = sharedResources(http);
    http.stopping.addEventListener("abort", () => http.delayStop(this.#close()));
  }

  /** Handles a request with the context of its sender, once the sender's quota allows it. The context stays open until `handle` has finished. */
  async use<T>(sender: Sender, handle: (rest: RestContext) => Promise<T>): Promise<T> {
    const entry = this.#entryOf(identityOf(sender));
    entry.requests++;
    entry.lastUse = ++this.#uses;
    try {
      return await inAccount(entry.rest.http.meter, () => handle(entry.rest));
    } finally {
      entry.requests--;
    }
  }

  #entryOf({ principal, remote }: Client): Entry {
    const { http } = this.#shared;
    const hosts = this.#users.get(principal.name) ?? new Map<string, Entry>();
    const isShared = hosts.size >= MAX_HOSTS_PER_USER && !hosts.has(remote.host) && "node" in http &&
      !http.hasHostAcls();
    const host = isShared ? ANY_HOST : remote.host;
    const known = hosts.get(host);
    if (known !== undefined) return known;
    this.#evict();
    const client = { principal, remote: { host } };
    const entry = { client, rest: new RestContext(this.#shared, client), requests: 0, lastUse: 0 };
    this.#users.set(principal.name, hosts.set(host, entry));
    return entry;
  }

  get #entries(): Entry[] {
    return [...this.#users.values()].flatMap((hosts) => [...hosts.values()]);
  }

  /** Closes the least recently used idle contexts, so that one more fits. Busy contexts stay, even above the limit. */
  #evict(): void {
    const entries = this.#entries;
    const idle = entries.filter(({ requests }) => requests === 0).sort((a, b) => a.lastUse - b.lastUse);
    for (const { client, rest } of idle.slice(0, Math.max(0, entries.length + 1 - MAX_CONTEXTS))) {
      const hosts = this.#users.get(client.principal.name)!;
      hosts.delete(client.remote.host);
      if (hosts.size === 0) this.#users.delete(client.principal.name);
      void rest.close();
    }
  }

  async #close(): Promise<void> {
    for (const task of [...this.#shared.stopTasks]) task();
    await Promise.all(this.#entries.map(({ rest }) => rest.close()));
    this.#shared.targets.close();
    this.#shared.bodies.close();
  }
}
