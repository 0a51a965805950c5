/** The network between all machines of a simulation. */

import type { Prng } from "../prng.ts";
import { formatAddress } from "../../../src/common/platform/network/address.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import type { Death, Life } from "../life.ts";
import type { Scheduler } from "../scheduler.ts";
import { Link } from "./link.ts";
import { ConnectionPair, type PairEnd } from "./connection_pair.ts";
import type { DatagramTarget } from "./sim_datagrams.ts";
import type { SimListener } from "./sim_listener.ts";

/** A machine's place in the network. */
export interface HostState {
  readonly host: string;
  /** Whether it has power; what is sent to a machine without it is lost. */
  powered: boolean;
  /** Whether its platform makes its own system calls, as the executable does on Linux. */
  readonly makesCalls: boolean;
}

export class Fabric {
  readonly scheduler: Scheduler;
  readonly hosts = new Map<string, HostState>();
  readonly listeners = new Map<string, SimListener>();
  /** By address. */
  readonly datagramTargets = new Map<string, DatagramTarget>();
  /** Connections that at least one end still holds, in the order in which they were made. */
  readonly pairs = new Set<ConnectionPair>();
  /** Called with each connection that is made. */
  onConnect: (pair: ConnectionPair) => void = () => {};
  readonly #links = new Map<string, Link>();
  readonly #prng: Prng;
  readonly #nextPort = new Map<string, number>();

  constructor(scheduler: Scheduler, prng: Prng) {
    this.scheduler = scheduler;
    this.#prng = prng;
  }

  addHost(host: string, makesCalls = false): HostState {
    const state = { host, powered: true, makesCalls };
    this.hosts.set(host, state);
    return state;
  }

  /** The link from one host to another. */
  link(from: string, to: string): Link {
    const key = `${from}>${to}`;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = new Link(from, to, this.#prng.fork());
      this.#links.set(key, link);
    }
    return link;
  }

  /** All links that were used so far. */
  get links(): Link[] {
    return [...this.#links.values()];
  }

  /** The links to and from a host. */
  linksOf(host: string): Link[] {
    return this.links.filter(({ from, to }) => from === host || to === host);
  }

  /** The links between two hosts, in both directions. */
  linksBetween(one: string, other: string): Link[] {
    return this.links.filter(({ from, to }) =>
      (from === one && to === other) || (from === other && to === one)
    );
  }

  /** Whether a connection waits for a retransmission. Its back-off outlasts the cut of a link by seconds. */
  get isRetransmitting(): boolean {
    return [...this.pairs].some(({ client, server }) =>
      client.outgoing.isRetransmitting || server.outgoing.isRetransmitting
    );
  }

  /** An unused port of a host. */
  freePort(host: string): number {
    let port = this.#nextPort.get(host) ?? 49152;
    while (this.listeners.has(formatAddress({ host, port }))) port++;
    this.#nextPort.set(host, port === 65535 ? 49152 : port + 1);
    return port;
  }

  connect(client: PairEnd, server: PairEnd): ConnectionPair {
    const pair = new ConnectionPair(this, client, server);
    this.pairs.add(pair);
    this.onConnect(pair);
    return pair;
  }

  /** The process that listens at an address, if it still runs. */
  listenerAt(address: Address): SimListener | undefined {
    const listener = this.listeners.get(formatAddress(address));
    return listener?.life.alive === true ? listener : undefined;
  }

  /** Ends the connections of a process that has ended, as its system would. */
  onDeath(life: Life, how: Death): void {
    for (const pair of [...this.pairs]) {
      for (const end of [pair.client, pair.server]) if (end.life === life) pair.onDeath(end, how);
    }
  }
}
