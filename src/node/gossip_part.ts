/**
 * Runs the gossip protocol of a node over UDP. The other nodes and their addresses come from the metadata. Nodes that
 * gossip declares dead are reported to the quorum and the controller, for faster failover.
 *
 * The UDP port has the same number as the inter-broker listener, or as the controller listener on a controller-only
 * node.
 *
 * Each datagram ends with an HMAC that only nodes of this cluster can compute. Datagrams without a valid HMAC are
 * counted and dropped.
 */

import { createHmac, timingSafeEqual } from "node:crypto";
import type { BrokerConfig } from "../common/config/broker_config.ts";
import { peerEndpoint } from "../common/metadata/machines.ts";
import { messageOf } from "../common/core/errors.ts";
import { DETECTION } from "../common/core/failure_detection.ts";
import type { NodeId, Uuid } from "../common/core/ids.ts";
import { Gossip } from "../engine/gossip/gossip.ts";
import type { GossipKeys } from "../engine/gossip/keys.ts";
import { decodeMessage, encodeMessage, type GossipMessage } from "../engine/gossip/messages.ts";
import type { GossipEvent, Standing } from "../engine/gossip/types.ts";
import type { MetadataImage } from "../common/metadata/image.ts";
import type { GossipSample } from "../common/metrics/samples.ts";
import type { DatagramSocket } from "../common/platform/network/datagrams.ts";
import type { Address } from "../common/platform/network/network.ts";
import type { Timer } from "../common/platform/platform.ts";
import { within } from "../common/platform/time/within.ts";
import type { ClientListeners } from "./listeners/client_listeners.ts";
import type { NodeContext } from "./node_context.ts";
import { interBrokerListener } from "./login/peer_login.ts";
import type { QuorumMember } from "./quorum_member.ts";
import type { PeerListener, QuorumPart } from "./quorum_part.ts";

/** The length in bytes to which the HMAC-SHA-256 is truncated. Half of the hash is sufficient (RFC 2104 section 5). */
const HMAC_BYTES = 16;

/** The time between the pings of a check by `sluice doctor`. */
const CHECK_PING_INTERVAL_MS = 250;

/** Another node, as it is registered in the cluster metadata. */
interface Peer {
  readonly address: Address;
  /** A random id that changes each time the node restarts. */
  readonly incarnationId: Uuid;
}

/** Starts a node's gossip; returns null if gossip is disabled. */
export function startGossip(
  context: NodeContext,
  node: {
    readonly id: NodeId;
    readonly config: BrokerConfig;
    readonly listeners: ClientListeners;
    readonly peers: PeerListener;
    readonly quorum: QuorumPart;
  },
): GossipPart | null {
  const { id, config, listeners, peers, quorum: { gossipKeys: keys, member } } = node;
  const name = interBrokerListener(config);
  const bound = listeners.addresses.get(name) ?? peers.address;
  if (keys === null || bound === null) return null;
  // The bound address does not show that a listener without a host also serves IPv6.
  const configured = listeners.listeners.find((one) => one.name === name) ?? peers.open;
  const address = configured?.address.host === "" ? { ...bound, host: "" } : bound;
  const gossip = new GossipPart(context, { id, address, listener: name, member, keys });
  context.onFailure(() => gossip.stop());
  return gossip;
}

/** What a node needs to take part in gossip: its id, address, keys and quorum membership. */
export interface GossipPlace {
  readonly id: NodeId;
  /** The UDP address on which this node receives gossip. */
  readonly address: Address;
  /** The name of the inter-broker listener. */
  readonly listener: string;
  readonly member: QuorumMember;
  readonly keys: GossipKeys;
}

export class GossipPart {
  readonly #context: NodeContext;
  readonly #place: GossipPlace;
  readonly #gossip: Gossip;
  #peers: ReadonlyMap<NodeId, Peer> = new Map();
  /** The time at which each node was declared dead, on the monotonic clock. */
  readonly #deadMs = new Map<NodeId, number>();
  readonly #awaitedResponses = new Map<NodeId, PromiseWithResolvers<true>>();
  #brokers: MetadataImage["brokers"] | null = null;
  #controllers: MetadataImage["controllers"] | null = null;
  #voterIds = "";
  #voterAddresses = "";
  /** The UDP socket. It is null until the cluster has another node. */
  #socket: DatagramSocket | null = null;
  #isOpening = false;
  #isStopped = false;
  #timer: Timer | null = null;
  /** The incarnation and key of the datagrams from `#prepareForStall`; null if new ones are needed. */
  #prepared: { readonly incarnation: number; readonly signing: Uint8Array } | null = null;
  #unreachable: ReadonlySet<NodeId> = new Set();
  readonly #traffic = { received: 0, receivedBytes: 0, sent: 0, sentBytes: 0, dropped: 0 };

  constructor(context: NodeContext, place: GossipPlace) {
    const { clock, random } = context.platform;
    this.#context = context;
    this.#place = place;
    this.#gossip = new Gossip({
      localId: place.id,
      // The incarnation number must increase with each restart, so it is taken from the wall clock. If the clock was
      // set back, other nodes report the earlier number, and this node then continues above it.
      incarnation: Math.max(0, Math.floor(clock.wallMs())),
      random: (bound) => random.below(bound),
    });
    place.member.controller?.useGossip({
      isAlive: (id) => this.standingOf(id) === "alive",
      ping: (ids) => this.#step({ type: "overdue", ids }),
    });
    place.member.quorum.onImage((image) => this.#onImage(image));
    this.#onImage(place.member.quorum.image);
  }

  /** The state of a node; null if it is not a member or has never responded. */
  standingOf(id: NodeId): Standing | null {
    return this.#gossip.standingOf(id);
  }

  /** Pings a node until it responds. Returns its address if it stays silent for `timeoutMs`, and otherwise null. */
  async silentAddressOf(id: NodeId, timeoutMs: number): Promise<Address | null> {
    const { timers } = this.#context.platform;
    const response = this.#awaitedResponses.get(id) ?? Promise.withResolvers<true>();
    this.#awaitedResponses.set(id, response);
    for (let waitedMs = 0; waitedMs < timeoutMs && !this.#isStopped; waitedMs += CHECK_PING_INTERVAL_MS) {
      // This ping is not one of the protocol's probes, so its loss raises no suspicion.
      const { incarnation } = this.#gossip;
      this.#send({ kind: "ping", from: this.#place.id, to: id, about: id, number: 0, incarnation, news: [] });
      if (await within(timers, CHECK_PING_INTERVAL_MS, response.promise)) return null;
    }
    if (this.#awaitedResponses.get(id) === response) this.#awaitedResponses.delete(id);
    return this.#peers.get(id)?.address ?? null;
  }

  get sample(): GossipSample {
    return { ...this.#traffic, members: this.#gossip.counts };
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#socket?.close();
  }

  #onImage(image: MetadataImage): void {
    const voterIds = this.#place.member.quorum.voters.map(({ id }) => id).join();
    const hasSameNodes = image.brokers === this.#brokers && image.controllers === this.#controllers;
    if (this.#isStopped || hasSameNodes && voterIds === this.#voterIds) return;
    this.#voterIds = voterIds;
    this.#brokers = image.brokers;
    this.#controllers = image.controllers;
    const { id, listener } = this.#place;
    const before = this.#peers;
    const peers = peersOf(image, listener);
    peers.delete(id);
    this.#peers = peers;
    if (peers.size > 0 && this.#socket === null) void this.#open();
    // Resets the gossip state of restarted nodes. A node may have restarted with gossip disabled, for example. With its
    // old state, that healthy node would be declared dead as soon as it missed its pings.
    const kept = [...peers].filter(([id, peer]) => isSame(before.get(id) ?? peer, peer)).map(([id]) => id);
    for (const id of this.#deadMs.keys()) if (!kept.includes(id)) this.#deadMs.delete(id);
    if (kept.length < peers.size) this.#setMembers(kept);
    this.#setMembers([...peers.keys()]);
  }

  #setMembers(ids: readonly NodeId[]): void {
    const voters = this.#place.member.quorum.voters.map(({ id }) => id);
    const addresses = JSON.stringify(voters.map((id) => [id, this.#peers.get(id)?.address]));
    if (addresses !== this.#voterAddresses) this.#prepared = null;
    this.#voterAddresses = addresses;
    this.#step({ type: "members", ids, voters });
  }

  async #open(): Promise<void> {
    const { platform: { datagrams }, logger } = this.#context;
    if (this.#isOpening || datagrams === undefined) return;
    this.#isOpening = true;
    try {
      const socket = await datagrams.open(this.#place.address, (bytes) => this.#onDatagram(bytes));
      if (this.#isStopped) return socket.close();
      this.#socket = socket;
      // All messages that were sent before the socket opened were lost. So this restarts gossip, by removing all
      // members and adding them again.
      this.#setMembers([]);
      this.#setMembers([...this.#peers.keys()]);
    } catch (error) {
      const effect =
        "if this node freezes or loses its network, it is replaced only after its session timeout";
      logger.warn("UDP gossip with other nodes is unavailable", { reason: messageOf(error), effect });
    }
  }

  #onDatagram(bytes: Uint8Array): void {
    if (this.#isStopped) return;
    this.#traffic.received++;
    this.#traffic.receivedBytes += bytes.length;
    const content = bytes.subarray(0, -HMAC_BYTES);
    const message = decodeMessage(content);
    // Bun reads a UDP socket until it is empty. A hundred stalled brokers send signs of life faster than a voter on the
    // same machine can verify them, so it would do nothing else.
    if (message !== null && this.#gossip.isNeedless(message)) return;
    if (message === null || !this.#isSigned(content, bytes.subarray(-HMAC_BYTES))) this.#traffic.dropped++;
    else this.#onMessage(message);
  }

  #onMessage(message: GossipMessage): void {
    if (message.kind === "response") {
      this.#awaitedResponses.get(message.from)?.resolve(true);
      this.#awaitedResponses.delete(message.from);
    }
    this.#step({ type: "message", message });
  }

  #isSigned(content: Uint8Array, code: Uint8Array): boolean {
    return this.#place.keys.accepted.some((key) => timingSafeEqual(hmacOf(content, key), code));
  }

  #step(event: GossipEvent): void {
    const { clock } = this.#context.platform;
    const { pauses } = this.#place.member.quorum;
    const { effects, nextDeadlineMs } = this.#gossip.step(
      event,
      pauses.clock.monotonicMs(),
      pauses.pausedMs(),
    );
    for (const effect of effects) {
      if (effect.type === "send") this.#send(effect.message);
      else {
        if (effect.standing === "dead") this.#deadMs.set(effect.id, clock.monotonicMs());
        else this.#deadMs.delete(effect.id);
        this.#context.logger.debug("gossip about a node", { node: effect.id, standing: effect.standing });
      }
    }
    this.#scheduleTick(nextDeadlineMs);
    this.#reportUnreachable();
    this.#prepareForStall();
  }

  /**
   * Gives the socket signed "I am alive" datagrams, which another thread sends while the event loop is blocked. They go
   * only to the voters, because only voters act on a failure.
   */
  #prepareForStall(): void {
    const { incarnation } = this.#gossip;
    const { keys: { signing }, member: { quorum } } = this.#place;
    if (this.#socket?.sendInStalls === undefined || signing === null) return;
    if (incarnation === this.#prepared?.incarnation && signing === this.#prepared.signing) return;
    this.#prepared = { incarnation, signing };
    const series = quorum.voters.flatMap(({ id }) => {
      const to = this.#peers.get(id)?.address;
      return to === undefined
        ? []
        : [{ to, datagrams: this.#gossip.signsOfLife(id).map((one) => signed(one, signing)) }];
    });
    this.#socket.sendInStalls(series, () => this.#isStopped || this.#step({ type: "stalled" }));
  }

  #scheduleTick(deadlineMs: number): void {
    const { clock, timers } = this.#place.member.quorum.pauses;
    this.#timer?.cancel();
    this.#timer = deadlineMs === Infinity || this.#isStopped
      ? null
      : timers.after(Math.max(0, deadlineMs - clock.monotonicMs()), () => this.#step({ type: "tick" }));
  }

  #send(message: GossipMessage): void {
    const { signing } = this.#place.keys;
    const peer = this.#peers.get(message.to);
    if (this.#socket === null || signing === null || peer === undefined) return;
    const bytes = signed(message, signing);
    this.#socket.send(bytes, peer.address);
    this.#traffic.sent++;
    this.#traffic.sentBytes += bytes.length;
  }

  /** Notifies the quorum and the controller when the set of unreachable nodes changes. */
  #reportUnreachable(): void {
    if (this.#deadMs.size === 0 && this.#unreachable.size === 0) return;
    const { quorum, controller } = this.#place.member;
    const nowMs = this.#context.platform.clock.monotonicMs();
    if (nowMs - quorum.lastContactMs > DETECTION.quorumOutageMs) {
      for (const id of this.#unreachable) {
        if (this.#deadMs.has(id) && !quorum.voters.some((voter) => voter.id === id)) {
          this.#deadMs.set(id, nowMs);
        }
      }
    }
    const sinceMs = nowMs - DETECTION.deathValidMs;
    const ids = new Set([...this.#deadMs].filter(([, deadMs]) => deadMs > sinceMs).map(([id]) => id));
    if (ids.size === this.#unreachable.size && [...ids].every((id) => this.#unreachable.has(id))) return;
    this.#unreachable = ids;
    quorum.setUnreachable(ids);
    controller?.setUnreachable(ids);
  }
}

function signed(message: GossipMessage, key: Uint8Array): Uint8Array {
  const content = encodeMessage(message);
  const bytes = new Uint8Array(content.length + HMAC_BYTES);
  bytes.set(content);
  bytes.set(hmacOf(content, key), content.length);
  return bytes;
}

function hmacOf(content: Uint8Array, key: Uint8Array): Uint8Array {
  return createHmac("sha256", key).update(content).digest().subarray(0, HMAC_BYTES);
}

function isSame(one: Peer, other: Peer): boolean {
  const { address: { host, port }, incarnationId } = other;
  return one.address.host === host && one.address.port === port && one.incarnationId === incarnationId;
}

/** Returns the gossip addresses of all nodes. A node that is both broker and controller uses its broker address. */
function peersOf(image: MetadataImage, listener: string): Map<NodeId, Peer> {
  const peers = new Map<NodeId, Peer>();
  const nodes = [...image.controllers.values(), ...image.brokers.values()];
  for (const { id, endpoints, incarnationId } of nodes) {
    const endpoint = peerEndpoint({ endpoints }, listener);
    if (endpoint === undefined) continue;
    peers.set(id, { address: { host: endpoint.host, port: endpoint.port }, incarnationId });
  }
  return peers;
}
