/**
 * Runs one broker's part of all mirrors. A mirror continuously copies topics from another cluster, its source. The
 * service starts and stops mirrors as the metadata changes, and serves the broker's mirror APIs and metrics.
 */

import type { RegistryApi } from "../../tools/admin/schemas/registry_api.ts";
import type { DescribedMirror, MirrorBroker, Mirroring, MirrorSample, SourceProbe } from "./plugin.ts";
import { mirroredTopic, type Mirrors, mirrorsOf } from "../../common/metadata/mirrors.ts";
import { Alarm } from "../../common/platform/time/alarm.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type {
  AlterMirrorRequest,
  DescribeMirrorsRequest,
  FetchMirrorSourceRequest,
  FetchMirrorSourceResponse,
} from "../../common/protocol/own/mirrors.ts";
import { SCHEMAS_TOPIC } from "../../common/core/topic_names.ts";
import { MirrorContext, type MirrorNode } from "./context.ts";
import { probeSchemas } from "./metadata/schema_sync.ts";
import { findTopics } from "./metadata/source_topics.ts";
import { RunningMirror } from "./running_mirror.ts";
import { openSource, openSourceRegistry } from "./source_client.ts";

/** Shorter than a client's request timeout, so that the user learns the reason. */
const PROBE_TIMEOUT_MS = 20_000;

export class MirrorService implements Mirroring {
  readonly #broker: MirrorBroker;
  readonly #node: MirrorNode;
  readonly #mirrors = new Map<string, RunningMirror>();
  /** Combines the many role changes of one event into one update. */
  readonly #alarm: Alarm;
  #isStopped = false;
  /** The entries that the running mirrors match; null after a change of the metadata or the leadership. */
  #applied: Mirrors | null = null;

  constructor(broker: MirrorBroker, node: MirrorNode) {
    this.#broker = broker;
    this.#node = node;
    this.#alarm = new Alarm(broker.platform, () => this.#update());
  }

  onChange(): void {
    this.#applied = null;
    if (!this.#isStopped) this.#alarm.set(0);
  }

  /** Tests a source and its schema registry before the settings are stored, and lists the topics to be mirrored. */
  async probe(
    { name, action, source: address, clientConfigs, topics }: AlterMirrorRequest,
  ): Promise<SourceProbe> {
    const broker = this.#broker;
    const settings = {
      name,
      source: address!,
      clientConfigs: Object.fromEntries(clientConfigs.map((one) => [one.name, one.value])),
      topics: topics ?? mirrorsOf(broker.metadata.image).mirror.get(name)?.topics ?? ["*"],
    };
    const source = await openSource(settings, broker);
    const probe = async () => {
      const metadata = await source.refresh(null);
      const names = metadata.topics.flatMap((topic) => topic.name ?? []);
      const { topics, notices } = await findTopics(source, settings, { names, broker });
      const registry = await openSourceRegistry(settings, broker, { isClosed: () => source.isClosed });
      await registry?.ask("GET", "/subjects");
      const schemas = registry !== null && action === "create" ? await this.#probeSchemas(registry) : null;
      return {
        sourceClusterId: metadata.clusterId ?? "",
        topics: topics.map((topic) => topic.name),
        notices: [...notices, ...schemas?.notices ?? []],
        subjects: schemas?.subjects ?? new Map(),
      };
    };
    const result = await within(broker.platform.timers, PROBE_TIMEOUT_MS, probe()).finally(() =>
      source.close()
    );
    if (result === null) throw new Error(`no response within ${PROBE_TIMEOUT_MS} ms`);
    return result;
  }

  async #probeSchemas(source: RegistryApi) {
    const { metadata, platform: { timers } } = this.#broker;
    const local = metadata.image.topics.byName.has(SCHEMAS_TOPIC) ? await this.#node.openRegistry() : null;
    return await probeSchemas(source, { local, timers });
  }

  describe(request: DescribeMirrorsRequest): Promise<DescribedMirror[]> {
    if (this.#applied !== mirrorsOf(this.#broker.metadata.image)) this.#update();
    const wanted = [...this.#mirrors].filter(([name]) => request.name === null || name === request.name);
    return Promise.all(wanted.map(([, mirror]) => mirror.describe(request)));
  }

  async fetchSource(request: FetchMirrorSourceRequest): Promise<FetchMirrorSourceResponse> {
    const mirror = this.#mirrors.get(mirroredTopic(this.#broker.metadata.image, request.topic)?.mirror ?? "");
    return await mirror?.fetchSource(request) ??
      { errorCode: ErrorCode.RESOURCE_NOT_FOUND, errorMessage: "the topic is not mirrored" };
  }

  samples(): MirrorSample[] {
    return [...this.#mirrors.values()].map((mirror) => mirror.sample());
  }

  stop(): void {
    this.#isStopped = true;
    this.#alarm.cancel();
    for (const mirror of this.#mirrors.values()) mirror.close();
  }

  /** Starts and stops mirrors to match the metadata. A mirror whose settings have changed is restarted. */
  #update(): void {
    if (this.#isStopped) return;
    const stored = this.#applied = mirrorsOf(this.#broker.metadata.image);
    const settingsOf = (name: string) => ({
      ...stored.mirror.get(name)!,
      name,
      clientConfigs: stored.client.get(name)!,
    });
    for (const [name, mirror] of this.#mirrors) {
      if (JSON.stringify(mirror.context.settings) === JSON.stringify(settingsOf(name))) continue;
      mirror.close();
      this.#mirrors.delete(name);
    }
    for (const name of stored.mirror.keys()) {
      if (this.#mirrors.has(name)) continue;
      this.#mirrors.set(
        name,
        new RunningMirror(new MirrorContext(this.#broker, settingsOf(name)), this.#node),
      );
    }
    for (const mirror of this.#mirrors.values()) mirror.update();
  }
}
