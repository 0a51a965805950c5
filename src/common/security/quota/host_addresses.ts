/**
 * Resolves and caches the addresses of hosts that have quotas or connection limits. Callers run `find` when those
 * settings change. A resolved name keeps its address for the life of this object; only unresolved names are looked up
 * again.
 */

import { type Loop, runSteps } from "../../core/work/runner.ts";
import { mapInGroups } from "../../core/work/steps.ts";
import { parseIp } from "../../core/text/ip.ts";
import type { Platform } from "../../platform/platform.ts";
import { canonicalHost } from "../acl/hosts.ts";

/** The resolver for host names. */
export type HostSource = Loop & Pick<Platform, "lookUp">;

const NAME = /^[\w.-]{1,253}$/;

export class HostAddresses {
  readonly #platform: HostSource;
  readonly #found = new Map<string, string>();

  constructor(platform: HostSource) {
    this.#platform = platform;
  }

  /** The address of a host, in the form of {@link canonicalHost}; undefined when none is known. */
  of(host: string): string | undefined {
    if (parseIp(host) !== null) return canonicalHost(host);
    return host.toLowerCase() === "localhost" ? "127.0.0.1" : this.#found.get(host);
  }

  /** Resolves the hosts without a known address. Returns the hosts that could not be resolved. */
  async find(hosts: readonly string[]): Promise<string[]> {
    const names = [...new Set(hosts)].filter((host) => this.of(host) === undefined && NAME.test(host));
    const find = async (name: string) => {
      const address = await this.#platform.lookUp?.(name) ?? null;
      if (address !== null) this.#found.set(name, canonicalHost(address));
    };
    await runSteps(mapInGroups(names, find), { loop: this.#platform, what: "look up hosts" });
    return hosts.filter((host) => this.of(host) === undefined);
  }
}
