/**
 * A client's connections to the nodes, reopened after each loss, and the partition leaders that it knows. A client
 * trusts the highest leader epoch that it has seen (KIP-320).
 */

import { ClientConnection, type SendOptions } from "../../../src/client/connection/connection.ts";
import { DecodeError, messageOf } from "../../../src/common/core/errors.ts";
import type { Prng } from "../prng.ts";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import { formatAddress, isSameAddress } from "../../../src/common/platform/network/address.ts";
import { type Address, NetworkError } from "../../../src/common/platform/network/network.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import type { Api, Decoded, Encodable } from "../../../src/common/protocol/schema.ts";
import type { ClientLogin } from "../../../src/common/security/sasl/client_login.ts";
import { loginOf, type SimUser } from "../cluster/cluster_logins.ts";
import type { KnownTopic } from "../model/topic_catalog.ts";
import type { ClientContext, ClientOptions } from "./client_context.ts";

/** How long a simulated client waits for a response, in milliseconds. */
const REQUEST_TIMEOUT_MS = 4000;

/** A connection to the leader of a partition. */
export interface LeaderPlace {
  readonly connection: ClientConnection;
  readonly nodeId: number;
  readonly leaderEpoch: number;
}

interface KnownLeader {
  readonly nodeId: number;
  readonly leaderEpoch: number;
}

export class Session {
  readonly #context: ClientContext;
  readonly #platform: Platform;
  readonly #prng: Prng;
  readonly #name: string;
  readonly #login: ClientLogin | null;
  readonly #connections = new Map<string, ClientConnection>();
  readonly #connecting = new Map<string, Promise<ClientConnection | null>>();
  readonly #brokers = new Map<number, Address>();
  /** By topic id and partition. */
  readonly #leaders = new Map<string, KnownLeader>();
  /** The cached entries that may be stale and must be refreshed. */
  readonly #stale = new Set<string>();
  #bootstrap: Address | null = null;
  /** The kind of coordinator that this session looks for. */
  coordinates: "groups" | "transactions" = "groups";
  #coordinator: { readonly nodeId: number; readonly address: Address } | null = null;

  /** `user` is the client's identity when nodes require a login. */
  constructor({ name, context, platform, prng }: ClientOptions, user: SimUser = "client") {
    this.#login = context.cluster.plan.hasLogins ? loginOf(user) : null;
    this.#name = name;
    this.#context = context;
    this.#platform = platform;
    this.#prng = prng;
  }

  /** An open connection to any node. Resolves with null, after a delay, when there is none at the moment. */
  async connection(): Promise<ClientConnection | null> {
    this.#bootstrap ??= this.#prng.pick(this.#context.addresses);
    const connection = await this.connectionTo(this.#bootstrap);
    if (connection === null) this.#bootstrap = null;
    return connection;
  }

  /** An open connection to one node. Resolves with null, after a delay, when there is none at the moment. */
  async connectionTo(address: Address): Promise<ClientConnection | null> {
    const key = formatAddress(address);
    const open = this.#connections.get(key);
    if (open?.closed === false) return open;
    let connecting = this.#connecting.get(key);
    if (connecting === undefined) {
      connecting = this.#connect(address).finally(() => this.#connecting.delete(key));
      this.#connecting.set(key, connecting);
    }
    return await connecting;
  }

  async #connect(address: Address): Promise<ClientConnection | null> {
    const { network, clock, timers } = this.#platform;
    try {
      const connection = await ClientConnection.open(address, {
        network,
        clock,
        timers,
        clientId: this.#name,
        login: this.#login,
        softwareVersion: "1",
        requestTimeoutMs: REQUEST_TIMEOUT_MS,
      });
      this.#connections.set(formatAddress(address), connection);
      return connection;
    } catch (error) {
      this.#onFailure("connect", error);
      await this.#pause();
      return null;
    }
  }

  async #pause(): Promise<void> {
    await this.#platform.timers.sleep(50 + this.#prng.below(300));
  }

  /** Sends a request to any node; null without a response, when the result is unknown. */
  async send<A extends Api>(
    api: A,
    request: Encodable<A["request"]>,
    options?: SendOptions,
  ): Promise<Decoded<A["response"]> | null> {
    const connection = await this.connection();
    if (connection === null) return null;
    const response = await this.sendOn(connection, api, request, options);
    if (response === null || this.#prng.chance(0.05)) this.#bootstrap = null;
    return response;
  }

  /** Sends a request on the given connection, whatever its state. */
  async sendOn<A extends Api>(
    connection: ClientConnection,
    api: A,
    request: Encodable<A["request"]>,
    options?: SendOptions,
  ): Promise<Decoded<A["response"]> | null> {
    const { healedUs, world, cluster } = this.#context;
    // A connection that is already closed reports its earlier error again.
    const isWell = world.scheduler.nowUs >= healedUs && !connection.closed;
    try {
      return await connection.send(api, request, options);
    } catch (error) {
      this.#onFailure(api.name, error);
      // No request makes a node wait as long as the client's timeout. At the end of the run the nodes stop, one by one.
      const isOverdue = error instanceof NetworkError && error.code === "timeout" &&
        this.#context.phase !== "over";
      // The request may have waited for a re-authentication (KIP-368) with a node that was not healthy yet.
      const wasWell = isWell && world.scheduler.nowUs - REQUEST_TIMEOUT_MS * 1000 >= healedUs;
      // The machine of a node that has left stays silent on connections that it did not close (seed 9500147).
      const isThere = cluster.staying.some(({ address }) => isSameAddress(address, connection.address));
      world.findings.require(
        !isOverdue || !wasWell || !isThere || this.#context.healedUs !== healedUs,
        "without faults requests are answered in time",
        () => `${this.#name}: ${messageOf(error)}`,
      );
      // A late connection may not be needed any more.
      connection.close();
      return null;
    }
  }

  /** The cached leader of a partition; sends no request. */
  knownLeader(topic: KnownTopic, partition: number): KnownLeader | null {
    return this.#leaders.get(leaderKey(topic, partition)) ?? null;
  }

  /** A connection to the leader of a partition. Resolves with null, after a delay, when there is none at the moment. */
  async leader(topic: KnownTopic, partition: number): Promise<LeaderPlace | null> {
    const key = leaderKey(topic, partition);
    if (this.#stale.has(key) || !this.#leaders.has(key)) await this.#askForLeaders(topic);
    const known = this.#leaders.get(key);
    const address = known === undefined ? undefined : this.#brokers.get(known.nodeId);
    if (known === undefined || address === undefined) {
      await this.#pause();
      return null;
    }
    const connection = await this.connectionTo(address);
    if (connection === null) this.#stale.add(key);
    return connection === null ? null : { connection, ...known };
  }

  /** A connection to a node from the metadata; null when there is none at the moment. */
  async node(nodeId: number): Promise<ClientConnection | null> {
    const address = this.#brokers.get(nodeId);
    return address === undefined ? null : await this.connectionTo(address);
  }

  /** Like {@link node}, for a preferred read replica. One that is unknown makes the partition's metadata stale. */
  readReplica(nodeId: number, topic: KnownTopic, partition: number): Promise<ClientConnection | null> {
    if (!this.#brokers.has(nodeId)) this.#stale.add(leaderKey(topic, partition));
    return this.node(nodeId);
  }

  /** A request to the leader of a partition has failed: refresh the leader before the next attempt. */
  async onLeaderTrouble(topic: KnownTopic, partition: number): Promise<void> {
    this.#stale.add(leaderKey(topic, partition));
    await this.#platform.timers.sleep(20 + this.#prng.below(150));
  }

  async #askForLeaders(topic: KnownTopic): Promise<void> {
    const topics = [{ topicId: ZERO_UUID, name: topic.name }];
    const response = await this.send(metadata, { topics, allowAutoTopicCreation: false });
    if (response === null) return;
    for (const { nodeId, host, port } of response.brokers) this.#brokers.set(nodeId, { host, port });
    const told = response.topics[0];
    if (told === undefined || told.errorCode !== ErrorCode.NONE || told.topicId !== topic.id) return;
    for (const { partitionIndex, leaderId, leaderEpoch } of told.partitions) {
      const key = leaderKey(topic, partitionIndex);
      const known = this.#leaders.get(key);
      if (known !== undefined && known.leaderEpoch > leaderEpoch) continue;
      if (leaderId < 0) {
        this.#stale.add(key);
        continue;
      }
      this.#leaders.set(key, { nodeId: leaderId, leaderEpoch });
      this.#stale.delete(key);
    }
  }

  /** Sends a request to the coordinator of a group or transactional id; null when there was no response. */
  async sendToCoordinator<A extends Api>(
    groupId: string,
    api: A,
    request: Encodable<A["request"]>,
    options?: SendOptions,
  ): Promise<Decoded<A["response"]> | null> {
    const coordinator = this.#coordinator ?? await this.#findCoordinator(groupId);
    const connection = coordinator === null ? null : await this.connectionTo(coordinator.address);
    const response = connection === null ? null : await this.sendOn(connection, api, request, options);
    if (response === null) this.forgetCoordinator();
    return response;
  }

  /** Whether this client's cached coordinator of a group is the real one, as far as any node knows. */
  isWithCoordinator(groupId: string): boolean {
    return this.#coordinator !== null &&
      this.#context.cluster.isCoordinator(this.#coordinator.nodeId, groupId);
  }

  forgetCoordinator(): void {
    this.#coordinator = null;
  }

  async #findCoordinator(key: string): Promise<{ nodeId: number; address: Address } | null> {
    const keyType = this.coordinates === "groups" ? 0 : 1;
    const response = await this.send(findCoordinator, { key, keyType, coordinatorKeys: [key] });
    const found = response?.coordinators[0];
    if (found === undefined || found.errorCode !== ErrorCode.NONE) {
      await this.#pause();
      return null;
    }
    const { nodeId, host, port } = found;
    return this.#coordinator = { nodeId, address: { host, port } };
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
  }

  #onFailure(action: string, error: unknown): void {
    if (error instanceof NetworkError) return this.#context.note(this.#name, action, error.code);
    if (error instanceof DecodeError) {
      return this.#context.world.findings.report("answers can be decoded", `${action}: ${messageOf(error)}`);
    }
    throw error;
  }
}

function leaderKey({ id }: KnownTopic, partition: number): string {
  return `${id}-${partition}`;
}
