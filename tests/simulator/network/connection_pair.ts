/** A connection between two processes: its two ends, what is between them, and everything that can end it. */

import { formatAddress } from "../../../src/common/platform/network/address.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import type { Death, Life } from "../life.ts";
import type { Fabric } from "./fabric.ts";
import { Flow } from "./flow.ts";
import { SimConnection } from "./sim_connection.ts";

export class ConnectionPair {
  readonly client: SimConnection;
  readonly server: SimConnection;
  /** Whether a firewall has lost its state for this connection, and silently drops its packets. */
  isForgotten = false;
  readonly #fabric: Fabric;

  constructor(fabric: Fabric, client: PairEnd, server: PairEnd) {
    this.#fabric = fabric;
    this.client = this.#end(client, server.address);
    this.server = this.#end(server, client.address);
    this.client.peer = this.server;
    this.server.peer = this.client;
    this.client.outgoing = this.server.incoming = this.#flow(this.client, this.server);
    this.server.outgoing = this.client.incoming = this.#flow(this.server, this.client);
  }

  #end({ life, address }: PairEnd, remote: Address): SimConnection {
    const { scheduler, hosts } = this.#fabric;
    const { makesCalls } = hosts.get(address.host)!;
    return new SimConnection(this, { scheduler, life, local: address, remote, makesCalls });
  }

  #flow(from: SimConnection, to: SimConnection): Flow {
    const { scheduler, hosts } = this.#fabric;
    const host = hosts.get(to.local.host)!;
    return new Flow(scheduler, this.#fabric.link(from.local.host, host.host), {
      label: `${formatAddress(from.local)} > ${formatAddress(to.local)}`,
      reachable: () => host.powered && !this.isForgotten && this.#firewallRule !== "drop",
      accepts: () => !to.gone && to.life.alive && this.#firewallRule !== "reject",
      onRefused: () => this.#resetLater(from),
      onLost: () => from.onBroken("timeout", { keepArrived: true }),
    });
  }

  get #firewallRule(): "drop" | "reject" | undefined {
    const { local, remote } = this.client;
    return this.#fabric.link(local.host, remote.host).blockedPorts.get(remote.port);
  }

  /** Closes one end: its peer reads the written data and then the end of the stream, or gets a reset. */
  close(end: SimConnection): void {
    if (end.gone) return this.#forget(end);
    const unread = end.incoming.unreadBytes > 0;
    end.onClosed();
    if (unread) this.#resetLater(end.peer);
    else end.outgoing.end();
    this.#forget(end);
  }

  /** Breaks the connection in the middle, for both ends. */
  reset(options: { readonly keepArrived: boolean }): void {
    this.client.onBroken("reset", options);
    this.server.onBroken("reset", options);
    this.#fabric.pairs.delete(this);
  }

  /** Breaks the connection at any byte of the next data sent in one direction. */
  resetWithin(options: { readonly toServer: boolean; readonly share: number }): void {
    const flow = options.toServer ? this.server.incoming : this.client.incoming;
    flow.cutNext(options.share, () => this.reset({ keepArrived: true }));
  }

  /** The process that holds `end` has ended. */
  onDeath(end: SimConnection, how: Death): void {
    if (end.gone) return;
    if (how === "process") return this.close(end);
    // The peer is not informed: it notices when it sends something.
    end.onClosed();
    end.outgoing.fallSilent();
    this.#forget(end);
  }

  /** `end` learns, with the usual delay, that its peer does not know the connection any more. */
  #resetLater(end: SimConnection): void {
    const link = this.#fabric.link(end.remote.host, end.local.host);
    this.#fabric.scheduler.after(link.latencyUs(0), "reset", end.life, () => {
      end.onBroken("reset", { keepArrived: false });
      this.#forget(end);
    });
  }

  #forget(end: SimConnection): void {
    if (end.peer.gone) this.#fabric.pairs.delete(this);
  }
}

/** The process at one end of a pair, and its address there. */
export interface PairEnd {
  readonly life: Life;
  readonly address: Address;
}
