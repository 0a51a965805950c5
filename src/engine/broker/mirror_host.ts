/**
 * Connects a broker to the code that runs mirrors, which is loaded only when a cluster has or creates a mirror. A
 * mirror copies topics from another cluster, its source.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import { mirrorsOf } from "../../common/metadata/mirrors.ts";
import type { Platform, Timer } from "../../common/platform/platform.ts";
import type {
  AlterMirrorRequest,
  DescribeMirrorsRequest,
  FetchMirrorSourceRequest,
  FetchMirrorSourceResponse,
  MirrorDescription,
  MirrorNotice,
} from "../../common/protocol/own/mirrors.ts";
import type { ControllerChannel } from "./controller_link/controller_channel.ts";
import type { DiskGuard } from "./disks/disk_guard.ts";
import type { MetadataCache } from "./metadata/metadata_cache.ts";
import type { SubjectTopics } from "./mirror_visibility.ts";
import type { Partition } from "./replica/partition.ts";
import type { ReplicaManager } from "./replica/replica_manager.ts";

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

export type LoadMirroring = (broker: MirrorBroker) => Promise<Mirroring>;

const RETRY_MS = 5_000;

export class MirrorHost {
  readonly #broker: MirrorBroker;
  readonly #load: LoadMirroring;
  #retry: Timer | undefined;
  #loaded: Mirroring | null = null;
  #isStopped = false;

  constructor(broker: MirrorBroker, load: LoadMirroring) {
    this.#broker = broker;
    this.#load = load;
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

  readonly onLateRole = ({ settings }: Partition): void => {
    if (settings.mirror !== undefined) this.#loaded?.onChange();
  };

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#loaded?.stop();
  }
}
