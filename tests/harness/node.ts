/**
 * The fixture for nodes in the process of the test, one or a cluster; broker.ts is the fixture for real processes.
 * These nodes start faster and expose their state, but they cannot be killed or paused.
 */

import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import type { Logger, LogLevel } from "../../src/common/core/logger.ts";
import { emptyImage, type MetadataImage } from "../../src/common/metadata/image.ts";
import type { GossipSample } from "../../src/common/metrics/samples.ts";
import { Node, type WatchedParts } from "../../src/node/node.ts";
import type { Address, Network } from "../../src/common/platform/network/network.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import type { Voter } from "../../src/engine/raft/types.ts";
import { bootstrapOf, temporaryDirectory } from "./broker.ts";
import { until } from "./eventually.ts";
import { testPlatform } from "./platform.ts";
import { Rest } from "./rest.ts";
import { runningTime } from "./running_time.ts";
import type { Partition } from "../../src/engine/broker/replica/partition.ts";

/** Broker configs by their Kafka names. */
export type NodeConfigs = Parameters<typeof BrokerConfig.of>[0];

/** What a node said, one line each: level, message, fields. */
export class RecordingLogger implements Logger {
  readonly lines: string[];
  /** Set to let requests change the log level. */
  threshold?: { level: LogLevel };

  constructor(lines: string[] = []) {
    this.lines = lines;
  }

  debug(): void {}
  info(message: string, fields = {}): void {
    this.#add("info", message, fields);
  }
  warn(message: string, fields = {}): void {
    this.#add("warn", message, fields);
  }
  error(message: string, fields = {}): void {
    this.#add("error", message, fields);
  }
  with(): Logger {
    return this;
  }

  #add(level: string, message: string, fields: object): void {
    this.lines.push(`${level} ${message} ${JSON.stringify(fields)}`);
  }
}

interface NodeOptions {
  /** Redirects the connections that the node opens. */
  readonly route?: (address: Address) => Address;
}

/**
 * Starts a node. By default it listens on a free port of 127.0.0.1, serves no HTTP and has a temporary data directory.
 * A {@link BrokerConfig} is used as it is, without these defaults.
 */
export async function startNode(
  configs: NodeConfigs | BrokerConfig = {},
  options: NodeOptions = {},
): Promise<TestNode> {
  const config = configs instanceof BrokerConfig ? configs : BrokerConfig.of({
    "listeners": "PLAINTEXT://127.0.0.1:0",
    "http.listen": "off",
    "log.dirs": temporaryDirectory(),
    ...configs,
  });
  const { route } = options;
  const logger = new RecordingLogger();
  const platform = steadyPlatform();
  const network: Network = route === undefined ? platform.network : {
    listen: (address, options) => platform.network.listen(address, options),
    connect: (address, options) => platform.network.connect(route(address), options),
  };
  let skippedMs = 0;
  const clock = { ...platform.clock, monotonicMs: () => platform.clock.monotonicMs() + skippedMs };
  let parts: WatchedParts | undefined;
  const node = await Node.start({
    platform: { ...platform, network, clock },
    config,
    logger,
    onParts: (watched) => void (parts = watched),
  });
  const [address] = node.addresses.values();
  return {
    node,
    address: address!,
    rest: new Rest(() => {
      if (node.httpAddress === null) throw new Error("the node serves no HTTP");
      return node.httpAddress;
    }),
    log: logger.lines,
    logger,
    image: () => parts?.quorum.image ?? emptyImage(""),
    replicas: () => [...parts?.broker?.partitions() ?? []],
    broker: () => parts?.broker ?? null,
    voters: () => parts?.quorum.voters ?? [],
    gossip: () => parts?.gossip?.sample ?? null,
    skipTime: (ms) => void (skippedMs += ms),
    again: () => startNode(new BrokerConfig(config.statics), options),
    [Symbol.asyncDispose]: () => node.stop(),
  };
}

/** A node that serves in this process. */
export interface TestNode extends AsyncDisposable {
  readonly node: Node;
  readonly address: Address;
  /** A client of its REST API, without credentials. It needs the config `http.listen`. */
  readonly rest: Rest;
  readonly log: readonly string[];
  readonly logger: RecordingLogger;
  /** The newest metadata that it has. */
  readonly image: () => MetadataImage;
  readonly replicas: () => Partition[];
  readonly broker: () => WatchedParts["broker"];
  /** The voters of the metadata quorum, as far as it knows. */
  readonly voters: () => readonly Voter[];
  /** What it has said to other nodes and heard of them over UDP; null where that is off. */
  readonly gossip: () => GossipSample | null;
  /** Puts its monotonic clock forward. */
  readonly skipTime: (ms: number) => void;
  /** Starts a new node with the same configs and data, after this one has stopped. */
  readonly again: () => Promise<TestNode>;
}

export interface NodeCluster extends AsyncDisposable {
  /** By id, from 1 on. */
  readonly nodes: readonly TestNode[];
  readonly bootstrap: string;
}

/** Starts nodes that join the first of them, each with the same configs. */
export async function startNodes(
  count: number,
  configs: NodeConfigs = {},
): Promise<NodeCluster> {
  const nodes: TestNode[] = [];
  const stop = async () => {
    await Promise.all(nodes.map((one) => one[Symbol.asyncDispose]()));
  };
  try {
    for (let id = 1; id <= count; id++) {
      const [first] = nodes;
      const join = first === undefined ? {} : { "cluster.join": bootstrapOf(first.address) };
      nodes.push(await startNode({ ...configs, "node.id": String(id), ...join }));
    }
    // With two voters none may stop, and the third votes a moment after the second.
    const voters = count % 2 === 0 ? count - 1 : count;
    await until(() => nodes[0]!.voters().length === voters, `${voters} voters`);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    nodes,
    bootstrap: nodes.map(({ address }) => bootstrapOf(address)).join(","),
    [Symbol.asyncDispose]: stop,
  };
}

/** No session of a client in this process ends because the machine stops both for a moment. */
function steadyPlatform(): Platform {
  const platform = testPlatform();
  const { wallMs } = platform.clock;
  return {
    ...platform,
    clock: { wallMs, monotonicMs: runningTime.clock.monotonicMs },
    timers: {
      ...platform.timers,
      after: (delayMs, task) => runningTime.after(delayMs, task),
      sleep: (delayMs) => runningTime.sleep(delayMs),
    },
  };
}
