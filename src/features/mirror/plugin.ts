/**
 * The rules for mirrored topics on a broker, and its connection to the code that runs mirrors. That code is loaded only
 * when a cluster has or creates a mirror. A mirror copies topics from another cluster, its source.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import type { MetadataChange } from "../../common/metadata/change.ts";
import {
  isMirrorClient,
  isMirrorResource,
  mirroredTopic,
  type MirroredTopicImage,
  mirrorsOf,
  readOnlyTopic,
} from "../../common/metadata/mirrors.ts";
import type { Platform, Timer } from "../../common/platform/platform.ts";
import type {
  AlterMirrorRequest,
  DescribeMirrorsRequest,
  FetchMirrorSourceRequest,
  FetchMirrorSourceResponse,
  MirrorDescription,
  MirrorNotice,
} from "../../common/protocol/own/mirrors.ts";
import type { ControllerChannel } from "../../engine/broker/controller_link/controller_channel.ts";
import type { DiskGuard } from "../../engine/broker/disks/disk_guard.ts";
import type { WriteOrigin } from "../../engine/broker/groups/group_coordinator.ts";
import type { MetadataCache } from "../../engine/broker/metadata/metadata_cache.ts";
import type { BrokerPlugin, TopicState } from "../../engine/broker/plugins.ts";
import type { ImportMode } from "../../engine/broker/replica/write_mode.ts";
import type { SubjectTopics } from "./visibility.ts";
import type { Partition } from "../../engine/broker/replica/partition.ts";
import type { ReplicaManager } from "../../engine/broker/replica/replica_manager.ts";

/** The parts of a broker that mirrors use. */
export interface MirrorBroker {
  readonly nodeId: NodeId;
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly metadata: MetadataCache;
  readonly replicas: ReplicaManager;
  readonly diskGuard: DiskGuard;
  readonly channel: ControllerChannel;
}

/** The metrics of one mirror on one broker. */
export interface MirrorSample {
  readonly name: string;
  /** Null while unknown, like `lagMs`. */
  readonly lag: number | null;
  readonly lagMs: number | null;
  readonly stalledPartitions: number;
  readonly missedOffsets: number;
  readonly failedTasks: number;
  readonly copiedBytes: number;
}

export interface SourceProbe {
  readonly sourceClusterId: string;
  readonly topics: readonly string[];
  readonly notices: readonly MirrorNotice[];
  readonly subjects: SubjectTopics;
}

export interface DescribedMirror extends MirrorDescription {
  readonly subjects: SubjectTopics;
}

export interface Mirroring {
  /** Called when the metadata or the role of a mirrored replica has changed. */
  onChange(): void;
  /** Connects to the source in a request, and finds the topics to mirror. Throws if that fails. */
  probe(request: AlterMirrorRequest): Promise<SourceProbe>;
  describe(request: DescribeMirrorsRequest): Promise<DescribedMirror[]>;
  fetchSource(request: FetchMirrorSourceRequest): Promise<FetchMirrorSourceResponse>;
  samples(): MirrorSample[];
  stop(): void;
}

type LoadMirroring = (broker: MirrorBroker) => Promise<Mirroring>;

const RETRY_MS = 5_000;

/** The write mode of a topic until it is promoted. */
interface MirrorMode extends ImportMode {
  readonly entry: MirroredTopicImage;
}

/** The entry of a replica's topic, as far as the replica has applied it; undefined once the topic is promoted. */
export function mirrorEntryOf({ settings }: Partition): MirroredTopicImage | undefined {
  return (settings.writeMode as Partial<MirrorMode>).entry;
}

export class MirrorPlugin implements BrokerPlugin {
  readonly #broker: MirrorBroker;
  readonly #load: LoadMirroring;
  #retry: Timer | undefined;
  #loaded: Mirroring | null = null;
  #isStopped = false;

  constructor(broker: MirrorBroker, load: LoadMirroring) {
    this.#broker = broker;
    this.#load = load;
  }

  writeModeOf(topic: string, { image }: TopicState): MirrorMode | undefined {
    const entry = readOnlyTopic(image, topic);
    if (entry === null) return undefined;
    return {
      kind: entry.state === "mirroring" ? "importer" : "sealed",
      refusal: `"${topic}" is a read-only mirror until "sluice mirror promote" has finished`,
      isIncomplete: false,
      entry,
    };
  }

  changesWriteModes({ configs }: MetadataChange): boolean {
    return configs.some(isMirrorResource);
  }

  /**
   * Consumers move here only after the promotion, so the retention of their offsets begins then. A running mirror
   * renews the offsets that its source still has, but a paused one cannot.
   */
  offsetsHeldUntilMs(_groupId: string, topic: string): number {
    const { image } = this.#broker.metadata;
    const { mirror, promotion } = mirrorsOf(image);
    const entry = readOnlyTopic(image, topic);
    if (entry === null) return promotion.get(image.topics.byName.get(topic)?.id ?? "") ?? -1;
    return entry.state === "mirroring" && mirror.get(entry.mirror)?.state === "running" ? -1 : Infinity;
  }

  /** A mirror that is cut off from the controller does not learn of the promotion, so the receiver must refuse it. */
  originOf(clientId: string | null, topic: string): WriteOrigin | undefined {
    const isMirroring = mirroredTopic(this.#broker.metadata.image, topic)?.state === "mirroring";
    if (isMirrorClient(clientId)) return isMirroring ? "importer" : "former importer";
    return isMirroring ? "local" : undefined;
  }

  get hasMirrors(): boolean {
    return mirrorsOf(this.#broker.metadata.image).mirror.size > 0;
  }

  readonly load: () => Promise<Mirroring> = lazily(async () => {
    const loaded = this.#loaded = await this.#load(this.#broker);
    if (this.#isStopped) loaded.stop();
    else loaded.onChange();
    return loaded;
  });

  samples(): MirrorSample[] {
    return this.#loaded?.samples() ?? [];
  }

  onMetadata(): void {
    if (this.#loaded !== null) this.#loaded.onChange();
    else if (this.hasMirrors) this.load().catch((error) => this.#retryLater(error));
  }

  /** The code cannot be loaded while the process has no file descriptor left. */
  #retryLater(error: unknown): void {
    if (this.#isStopped || this.#retry !== undefined) return;
    this.#broker.logger.warn("could not start the mirrors; retrying", { reason: messageOf(error) });
    this.#retry = this.#broker.platform.timers.after(RETRY_MS, () => {
      this.#retry = undefined;
      this.onMetadata();
    });
  }

  onLateRole(partition: Partition): void {
    if (mirrorEntryOf(partition) !== undefined) this.#loaded?.onChange();
  }

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#loaded?.stop();
  }
}
