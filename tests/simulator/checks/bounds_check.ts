/**
 * Checks that the memory that a node uses for others stays within the promised limits under any fault, and that no
 * wait, timer, file or connection is left when all clients are gone.
 */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { Uuid } from "../../../src/common/core/ids.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { Directory } from "../disk/directory.ts";
import type { Life } from "../life.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";

/** The interval of the checks, in virtual microseconds. */
const INTERVAL_US = 250_000;
/** The maximum number of in-flight requests of one connection, as in `node_context.ts`. */
const MAX_IN_FLIGHT = 64;
/**
 * Two for the quorum, one each for fetches, requests to the controller and forwarding; each may just be replaced by a
 * new one.
 */
const MAX_CONNECTIONS = 8;
/** Each further replica fetcher has one connection for its fetches, and one on which the leader forwards batches. */
const CONNECTIONS_OF_FETCHER = 2;
/** How many requests of a node may wait at another's quorum: its fetch, and the next one after a lost connection. */
const MAX_HELD_FETCHES = 3;
/**
 * The periodic timers of a node. Each partition adds one timer. So does each connection, inbound or outbound: a
 * connection to another node renews its login in time.
 */
const MAX_TIMERS = 33;
/** How many times the state of a partition may change between two checks. */
const MAX_CHANGES = 25;
/** The files of a log directory, its lock, and files that are being written. */
const FILES_OF_NODE = 8;

export class BoundsCheck {
  readonly #world: World;
  readonly #cluster: SimCluster;
  /** The partition epochs at the last check, by topic. */
  #epochs = new Map<Uuid, readonly number[]>();

  constructor(world: World, cluster: SimCluster) {
    this.#world = world;
    this.#cluster = cluster;
  }

  /** Starts checking all nodes. */
  begin(): void {
    this.#world.scheduler.after(INTERVAL_US, "bounds", null, () => {
      for (const node of this.#cluster.nodes) this.#look(node);
      this.#lookAtChanges();
      this.begin();
    });
  }

  /** Leaders and controllers must finally agree on the ISR, because each change is a record in the metadata. */
  #lookAtChanges(): void {
    const epochs = new Map<Uuid, readonly number[]>();
    for (const { id, name, partitions } of this.#cluster.newestImage?.topics.byId.values() ?? []) {
      const before = this.#epochs.get(id);
      epochs.set(id, partitions.map(({ partitionEpoch }) => partitionEpoch));
      partitions.forEach(({ partitionEpoch }, index) => {
        const changes = partitionEpoch - (before?.[index] ?? partitionEpoch);
        this.#bound(`${name}-${index}`, "changes within 250 ms", changes, MAX_CHANGES);
      });
    }
    this.#epochs = epochs;
  }

  #look(node: SimNode): void {
    const { parts, machine: { host, life } } = node;
    if (parts === null || life === null) return;
    // Requests of lost connections wait until their timeout. Requests of the node's own broker do not use the network.
    const inFlight = MAX_IN_FLIGHT * (this.#connectionsTo(node, false) + 2 * this.#cluster.nodes.length);
    const { requests, fetched } = parts.quorum.held;
    this.#bound(host, "requests at the quorum", requests, inFlight);
    this.#bound(host, "answers of the quorum", fetched, this.#cluster.nodes.length);
    if (parts.broker === null) return;
    const { partitions } = node;
    const { fetchSessions, maxFetchSessions, waitingProduces } = parts.broker.held;
    this.#bound(host, "fetch sessions", fetchSessions, maxFetchSessions + this.#cluster.nodes.length);
    this.#bound(host, "waiting produces", waitingProduces, inFlight * Math.max(1, partitions.length));
    for (const { fetches } of partitions) {
      this.#bound(host, "waiting fetches of a partition", fetches.size, inFlight);
    }
    const logs = partitions[0]?.log.context;
    if (logs !== undefined) {
      this.#bound(host, "bytes of tails", logs.tailCache.usedBytes, logs.tailCache.budgetBytes);
    }
    // A segment may be compacted again while its last copy waits for its deletion.
    const removed = partitions.reduce((sum, { log: { segments } }) => sum + segments.removedCount, 0);
    this.#bound(host, "open files", life.openFiles, 2 * this.#filesOf(node) + removed + FILES_OF_NODE);
  }

  #bound(host: string, what: string, count: number, most: number): void {
    this.#world.findings.require(
      count >= 0 && count <= most,
      "what a node holds is bounded",
      () => `${host}: ${count} ${what}, ${most} at most`,
    );
  }

  /** Resources that are still held for clients that have gone. */
  get leftOver(): string[] {
    const found: string[] = [];
    for (const node of this.#cluster.staying) {
      const { parts, machine: { host, life } } = node;
      if (parts === null || life === null) continue;
      const { partitions } = node;
      const connections = this.#connectionsTo(node, true);
      const ofEachNode = MAX_CONNECTIONS + CONNECTIONS_OF_FETCHER * (node.replicaFetchers - 1);
      const counts = {
        ...this.#waitsOf(partitions),
        produces: [parts.broker?.held.waitingProduces ?? 0, 0],
        requests: [parts.quorum.held.requests, MAX_HELD_FETCHES * this.#cluster.nodes.length],
        queued: [parts.quorum.held.queued, 0],
        connections: [connections, ofEachNode * this.#cluster.nodes.length],
        files: [life.openFiles, this.#filesOf(node) + FILES_OF_NODE],
        timers: [this.#timersOf(life), MAX_TIMERS + connections + this.#openedBy(node) + partitions.length],
      };
      for (const [what, [count, most]] of Object.entries(counts)) {
        if (count! > most!) found.push(`${host}: ${count} ${what}, ${most} at most`);
      }
    }
    return found;
  }

  #waitsOf(partitions: readonly Partition[]) {
    let readers = 0;
    let replicas = 0;
    let followers = 0;
    for (const { fetches, state } of partitions) {
      readers += fetches.readers.size + fetches.committedReaders.size;
      replicas += fetches.replicas.size;
      followers += state.replicas.length;
    }
    // A fetcher has two requests in flight at most.
    return { readers: [readers, 0], followers: [replicas, 2 * followers] };
  }

  #timersOf(life: Life): number {
    return this.#world.scheduler.pendingOf(life).length;
  }

  /** The connections that a node serves: either all that it can know of, or those that are alive. */
  #connectionsTo({ machine }: SimNode, isAlive: boolean): number {
    let count = 0;
    for (const { client, server } of this.#world.fabric.pairs) {
      if (server.local.host !== machine.host || server.gone) continue;
      if (!isAlive || (!client.gone && client.life.alive)) count++;
    }
    return count;
  }

  #openedBy({ machine: { life } }: SimNode): number {
    return [...this.#world.fabric.pairs].filter(({ client }) => client.life === life && !client.gone).length;
  }

  #filesOf({ machine }: SimNode): number {
    return countSegments(machine.medium.root);
  }
}

function countSegments(directory: Directory): number {
  let count = 0;
  for (const [name, entry] of directory.entries()) {
    if (entry instanceof Directory) count += countSegments(entry);
    else if (name.includes(".log")) count++;
  }
  return count;
}
