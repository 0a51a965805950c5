/**
 * UDP over node:dgram, which Deno, Bun and Node all have. Gossip uses it. Sending is best effort, and host names are
 * resolved in the background and cached.
 */

import * as dgram from "node:dgram";
import dns from "node:dns";
import { isIP } from "node:net";
import type { Datagrams, DatagramSocket, StallSeries } from "../../network/datagrams.ts";
import type { Address } from "../../network/network.ts";
import { ANY_IPV4 } from "../../network/address.ts";
import { isDualStack } from "../network/all_interfaces.ts";
import { networkError } from "../network/network_errors.ts";
import { startNodeThread, type StartSendingThread } from "./sending_thread.ts";
import { type ResolvedSeries, StallSender } from "./stall_sender.ts";

/** How long the resolved address of a name is cached, in milliseconds. */
const ADDRESS_CACHE_MS = 5_000;

interface CachedLookup {
  /** The resolved IP address; null until the lookup has succeeded. */
  address: string | null;
  untilMs: number;
}

interface SocketOptions {
  readonly host: string;
  readonly family: 4 | 6;
  readonly startThread: StartSendingThread;
}

class NodeDatagramSocket implements DatagramSocket {
  readonly address: Address;
  readonly #socket: dgram.Socket;
  readonly #family: 4 | 6;
  readonly #names = new Map<string, CachedLookup>();
  readonly #startThread: StartSendingThread;
  #isClosed = false;
  #stallSender: StallSender | null = null;
  #series: readonly StallSeries[] = [];
  #resolved: readonly ResolvedSeries[] = [];

  constructor(socket: dgram.Socket, { host, family, startThread }: SocketOptions) {
    this.#socket = socket;
    this.#startThread = startThread;
    this.#family = family;
    this.address = { host, port: socket.address().port };
  }

  send(bytes: Uint8Array, { host, port }: Address): void {
    const address = this.#addressOf(host);
    if (address === null || this.#isClosed || port === 0) return;
    try {
      this.#socket.send(Uint8Array.from(bytes), port, address, () => {});
    } catch {
      // Ignores the error, because UDP may lose datagrams anyway.
    }
  }

  /** Sets the datagrams that a worker thread sends while the event loop is blocked. Only the first `onSent` is kept. */
  sendInStalls(series: readonly StallSeries[], onSent: () => void): void {
    if (this.#isClosed) return;
    this.#series = series;
    const { address: host } = this.#socket.address();
    this.#stallSender ??= new StallSender({
      family: this.#family,
      host,
      series: () => this.#resolveSeries(),
      onSent,
      startThread: this.#startThread,
    });
    this.#stallSender.update();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stallSender?.close();
    this.#socket.close();
  }

  #resolveSeries(): readonly ResolvedSeries[] {
    const resolved = this.#series.flatMap(({ to: { host: name, port }, datagrams }) => {
      const host = this.#addressOf(name);
      return host === null || port === 0 ? [] : [{ host, port, datagrams }];
    });
    const isUnchanged = resolved.length === this.#resolved.length &&
      this.#resolved.every(({ host, datagrams }, at) =>
        host === resolved[at]!.host && datagrams === resolved[at]!.datagrams
      );
    return isUnchanged ? this.#resolved : this.#resolved = resolved;
  }

  /** Returns null if this socket cannot reach the host, or not yet. */
  #addressOf(host: string): string | null {
    const address = isIP(host) === 0 ? this.#resolve(host) : host;
    if (address === null || isIP(address) === this.#family) return address;
    // An IPv4 socket cannot reach an IPv6 address. An IPv6 socket reaches IPv4 through a `::ffff:` address.
    return this.#family === 4 ? null : `::ffff:${address}`;
  }

  /** The address of a host name, or null until it is resolved. Datagrams sent before then are lost. */
  #resolve(name: string): string | null {
    const known = this.#names.get(name);
    if (known !== undefined && performance.now() < known.untilMs) return known.address;
    const asked: CachedLookup = {
      address: known?.address ?? null,
      untilMs: performance.now() + ADDRESS_CACHE_MS,
    };
    this.#names.set(name, asked);
    dns.lookup(name, { family: this.address.host === "::" ? 0 : this.#family, all: true }, (error, found) => {
      // After an error, the last known address stays in use, and the next datagram repeats the lookup.
      if (error !== null) return void (asked.untilMs = 0);
      // A dual-stack socket prefers IPv4, because the other node may listen on 0.0.0.0.
      asked.address = (found.find(({ family }) => family === 4) ?? found[0])?.address ?? null;
      if (!this.#isClosed) this.#stallSender?.update();
    });
    return asked.address;
  }
}

async function familyOf(host: string): Promise<4 | 6> {
  const literal = isIP(host);
  if (literal !== 0) return literal as 4 | 6;
  return (await dns.promises.lookup(host)).family as 4 | 6;
}

/** The UDP implementation for all runtimes. They differ only in the thread that sends during stalls. */
export function datagramsWith(startThread: StartSendingThread): Datagrams {
  const open: Datagrams["open"] = async (address, onMessage) => {
    if (address.host === "") {
      const onIpv4 = () => open({ ...address, host: ANY_IPV4 }, onMessage);
      return await (isDualStack("udp")
        ? open({ ...address, host: "::" }, onMessage).catch(onIpv4)
        : onIpv4());
    }
    try {
      const family = await familyOf(address.host);
      const socket = dgram.createSocket(family === 4 ? "udp4" : "udp6");
      await new Promise<void>((resolve, reject) => {
        socket.once("error", reject);
        socket.bind({ address: address.host, port: address.port }, resolve);
      }).catch((error) => {
        socket.close();
        throw error;
      });
      // Ignores socket errors, such as the report that nobody listens at a destination.
      socket.on("error", () => {});
      socket.on("message", (bytes) => onMessage(bytes));
      return new NodeDatagramSocket(socket, { host: address.host, family, startThread });
    } catch (error) {
      throw networkError("listen on", address, error);
    }
  };
  return { open };
}

export const nodeDatagrams: Datagrams = datagramsWith(startNodeThread);
