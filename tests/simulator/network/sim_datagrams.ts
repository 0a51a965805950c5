/** Datagrams as one process sees them: they use the same links as connections, and some are lost. */

import type { Datagrams, DatagramSocket } from "../../../src/common/platform/network/datagrams.ts";
import { formatAddress } from "../../../src/common/platform/network/address.ts";
import { type Address, NetworkError } from "../../../src/common/platform/network/network.ts";
import type { Life } from "../life.ts";
import { Sockets } from "./sockets.ts";
import { copyOf } from "../byte_copies.ts";

/** The receiver of the datagrams sent to an address. */
export interface DatagramTarget {
  readonly life: Life;
  readonly onMessage: (bytes: Uint8Array) => void;
}

export class SimDatagrams extends Sockets implements Datagrams {
  // deno-lint-ignore require-await -- what is wrong with the address is told by a rejection
  async open(wanted: Address, onMessage: (bytes: Uint8Array) => void): Promise<DatagramSocket> {
    const { datagramTargets } = this.fabric;
    const address = this.localAddress(wanted);
    const key = formatAddress(address);
    if (datagramTargets.get(key)?.life.alive === true) {
      throw new NetworkError("address-in-use", `listen on ${key}: the address is in use`);
    }
    const target = { life: this.life, onMessage };
    datagramTargets.set(key, target);
    let isOpen = true;
    return {
      address,
      send: (bytes, to) => {
        if (isOpen) this.#send(bytes, to);
      },
      close: () => {
        isOpen = false;
        if (datagramTargets.get(key) === target) datagramTargets.delete(key);
      },
    };
  }

  #send(bytes: Uint8Array, to: Address): void {
    const fabric = this.fabric;
    const link = fabric.link(this.self.host, to.host);
    if (!this.life.alive || link.losesDatagram()) return;
    const copy = copyOf(bytes);
    fabric.scheduler.after(link.latencyUs(copy.length), "datagram", null, () => {
      const target = fabric.datagramTargets.get(formatAddress(to));
      if (link.cut || link.blocksDatagrams) return;
      if (target === undefined || fabric.hosts.get(to.host)?.powered !== true) return;
      // The datagram waits in the socket while the process is paused.
      fabric.scheduler.after(0, "datagram taken", target.life, () => {
        if (fabric.datagramTargets.get(formatAddress(to)) === target) target.onMessage(copy);
      });
    });
  }
}
