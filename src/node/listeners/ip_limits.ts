/** The connection limits of individual hosts (`max.connections.per.ip.overrides`). */

import { parseList } from "../../common/config/values.ts";
import type { Logger } from "../../common/core/logger.ts";
import { HostAddresses, type HostSource } from "../../common/security/quota/host_addresses.ts";

export class IpLimits {
  readonly #hosts: HostAddresses;
  readonly #logger: Logger;
  #text = "";
  #limits: readonly (readonly [host: string, count: number])[] = [];

  constructor(platform: HostSource, logger: Logger) {
    this.#hosts = new HostAddresses(platform);
    this.#logger = logger;
  }

  /**
   * Parses `HOST:COUNT` entries, and returns the limits keyed by address (see `canonicalHost`). As in Kafka, host names
   * are resolved when the config changes. Names that are not resolved yet are omitted.
   */
  in(text: string): ReadonlyMap<string, number> {
    if (text !== this.#text) {
      this.#text = text;
      this.#limits = text.trim() === "" ? [] : parseList(text).map(limitOf);
      void this.#lookUp();
    }
    const known = new Map<string, number>();
    for (const [host, count] of this.#limits) {
      const address = this.#hosts.of(host);
      if (address !== undefined) known.set(address, count);
    }
    return known;
  }

  async #lookUp(): Promise<void> {
    const unknown = await this.#hosts.find(this.#limits.map(([host]) => host));
    if (unknown.length === 0) return;
    this.#logger.warn(
      "cannot resolve hosts in max.connections.per.ip.overrides; their overrides are ignored",
      {
        hosts: unknown.join(", "),
      },
    );
  }
}

function limitOf(entry: string): readonly [string, number] {
  const colon = entry.lastIndexOf(":");
  return [entry.slice(0, colon).trim(), Number(entry.slice(colon + 1))];
}
