/** A whole node in the process of the test, for tests that need many of them or odd configs. */

import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import type { Logger, LogLevel } from "../../src/common/core/logger.ts";
import { emptyImage, type MetadataImage } from "../../src/common/metadata/image.ts";
import type { GossipSample } from "../../src/common/metrics/samples.ts";
import { Node, type WatchedParts } from "../../src/node/node.ts";
import type { Address, Network } from "../../src/common/platform/network/network.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import type { Voter } from "../../src/engine/raft/types.ts";
import { temporaryDirectory } from "./broker.ts";
import { testPlatform } from "./platform.ts";
import { runningTime } from "./running_time.ts";
import type { Partition } from "../../src/engine/broker/replica/partition.ts";

type Settings = Parameters<typeof BrokerConfig.of>[0];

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

/** A node that serves in this process. */
export interface TestNode extends AsyncDisposable {
  readonly node: Node;
  readonly address: Address;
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
}

/** Starts a node on a free port of 127.0.0.1 with a temporary data directory, unless the settings say otherwise. */
export async function startNode(settings: Settings = {}): Promise<TestNode> {
  return await startNodeOf(BrokerConfig.of({
    "listeners": "PLAINTEXT://127.0.0.1:0",
    "http.listen": "off",
    "log.dirs": temporaryDirectory(),
    ...settings,
  }));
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

/** Starts a node with just these configs. `route` may redirect the connections that it opens. */
export async function startNodeOf(
  config: BrokerConfig,
  route?: (address: Address) => Address,
): Promise<TestNode> {
  const logger = new RecordingLogger();
  let image = () => emptyImage("");
  let replicas: TestNode["replicas"] = () => [];
  let broker: TestNode["broker"] = () => null;
  let voters: TestNode["voters"] = () => [];
  let gossip: TestNode["gossip"] = () => null;
  const onParts = (parts: WatchedParts) => {
    image = () => parts.quorum.image;
    replicas = () => [...parts.broker?.partitions() ?? []];
    broker = () => parts.broker;
    voters = () => parts.quorum.voters;
    gossip = () => parts.gossip?.sample ?? null;
  };
  const platform = steadyPlatform();
  const network: Network = route === undefined ? platform.network : {
    listen: (address, options) => platform.network.listen(address, options),
    connect: (address, options) => platform.network.connect(route(address), options),
  };
  let skippedMs = 0;
  const clock = { ...platform.clock, monotonicMs: () => platform.clock.monotonicMs() + skippedMs };
  const node = await Node.start({ platform: { ...platform, network, clock }, config, logger, onParts });
  const [address] = node.addresses.values();
  return {
    node,
    address: address!,
    log: logger.lines,
    logger,
    image: () => image(),
    replicas: () => replicas(),
    broker: () => broker(),
    voters: () => voters(),
    gossip: () => gossip(),
    skipTime: (ms) => void (skippedMs += ms),
    [Symbol.asyncDispose]: () => node.stop(),
  };
}
