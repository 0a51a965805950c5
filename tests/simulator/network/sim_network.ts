/** The network as one process sees it. */

import { formatAddress } from "../../../src/common/platform/network/address.ts";
import {
  type Address,
  type Connection,
  type Listener,
  type Network,
  NetworkError,
} from "../../../src/common/platform/network/network.ts";
import { never } from "../life.ts";
import { GIVE_UP_US } from "./link.ts";
import { SimListener } from "./sim_listener.ts";
import { Sockets, unresolved } from "./sockets.ts";

/** A connection attempt in progress. */
interface Attempt {
  readonly address: Address;
  readonly deadlineUs: number;
  readonly resolve: (connection: Connection) => void;
  readonly reject: (error: unknown) => void;
}

export class SimNetwork extends Sockets implements Network {
  listen(wanted: Address): Listener {
    const address = this.localAddress(wanted);
    const key = formatAddress(address);
    if (this.fabric.listenerAt(address) !== undefined) {
      throw new NetworkError("address-in-use", `listen on ${key}: the address is in use`);
    }
    const listener: SimListener = new SimListener(this.fabric.scheduler, address, this.life, () => {
      if (this.fabric.listeners.get(key) === listener) this.fabric.listeners.delete(key);
    });
    this.fabric.listeners.set(key, listener);
    return listener;
  }

  connect(address: Address, options: { readonly timeoutMs?: number } = {}): Promise<Connection> {
    if (!this.life.alive) return never();
    const { scheduler } = this.fabric;
    if (!this.fabric.hosts.has(address.host)) return Promise.reject(unresolved("connect to", address));
    const timeoutUs = Math.ceil((options.timeoutMs ?? GIVE_UP_US / 1000) * 1000);
    return new Promise((resolve, reject) => {
      const attempt = { address, deadlineUs: scheduler.nowUs + timeoutUs, resolve, reject };
      this.#knock(attempt, 0);
    });
  }

  #after(us: number, kind: string, task: () => void): void {
    this.fabric.scheduler.after(us, kind, this.life, task);
  }

  /** Sends the first packet of an attempt, for the `tries`th time. */
  #knock(attempt: Attempt, tries: number): void {
    const { scheduler } = this.fabric;
    const there = this.fabric.link(this.self.host, attempt.address.host);
    const latencyUs = there.latencyUs(0);
    if (scheduler.nowUs + latencyUs > attempt.deadlineUs) return this.#giveUp(attempt);
    this.#after(latencyUs, "connect", () => {
      if (this.#isCutOff(attempt.address)) return this.#knockAgain(attempt, tries);
      this.#arrive(attempt);
    });
  }

  #isCutOff({ host, port }: Address): boolean {
    if (this.fabric.link(this.self.host, host).blockedPorts.get(port) === "drop") return true;
    const reachable = this.fabric.hosts.get(host)?.powered === true;
    return !reachable || this.fabric.link(this.self.host, host).cut ||
      this.fabric.link(host, this.self.host).cut;
  }

  #knockAgain(attempt: Attempt, tries: number): void {
    const { scheduler } = this.fabric;
    const delayUs = this.fabric.link(this.self.host, attempt.address.host).resendUs(tries);
    if (scheduler.nowUs + delayUs > attempt.deadlineUs) return this.#giveUp(attempt);
    this.#after(delayUs, "connect again", () => this.#knock(attempt, tries + 1));
  }

  #giveUp({ address, deadlineUs, reject }: Attempt): void {
    const leftUs = Math.max(0, deadlineUs - this.fabric.scheduler.nowUs);
    const message = `connect to ${formatAddress(address)}: no answer in time`;
    this.#after(leftUs, "connect timeout", () => reject(new NetworkError("timeout", message)));
  }

  #arrive({ address, resolve, reject }: Attempt): void {
    const fabric = this.fabric;
    const { host } = this.self;
    const isRejected = fabric.link(host, address.host).blockedPorts.has(address.port);
    const listener = isRejected ? undefined : fabric.listenerAt(address);
    const answerUs = fabric.link(address.host, host).latencyUs(0);
    if (listener === undefined || listener.isFull) {
      const reason = listener === undefined ? "nobody listens" : "too many connections wait";
      const error = new NetworkError("refused", `connect to ${formatAddress(address)}: ${reason}`);
      return this.#after(answerUs, "refused", () => reject(error));
    }
    const local = { host, port: fabric.freePort(host) };
    const pair = fabric.connect({ life: this.life, address: local }, listener);
    listener.offer(pair.server);
    this.#after(answerUs, "connected", () => resolve(pair.client));
  }
}
