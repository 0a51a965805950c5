/**
 * The seam through which features extend a broker. The log, the replicas and the handlers ask {@link Plugins} for a
 * rule, and do not know which feature has it. Rules must be pure functions of the metadata and the configs, so that all
 * brokers agree on them.
 */

import type { TopicConfig } from "../../common/config/table.ts";
import { present } from "../../common/core/assert.ts";
import { memoized } from "../../common/core/collections/maps.ts";
import type { MetadataChange } from "../../common/metadata/change.ts";
import type { RequestError } from "../../common/protocol/error_codes.ts";
import type { LogConfig } from "../log/log_config.ts";
import type { Handler } from "../server/handlers.ts";
import type { OffsetRules, WriteOrigin } from "./groups/group_coordinator.ts";
import type { Part } from "./parts.ts";
import type { PluginAdmission } from "./produce/admission.ts";
import { logConfigOf } from "./replica/log_configs.ts";
import type { TopicRules } from "./replica/replica_manager.ts";
import { FOR_PRODUCERS, type ImportMode, type WriteMode } from "./replica/write_mode.ts";

export type TopicState = Parameters<TopicRules["writeModeOf"]>[1];

/** A feature on one broker. It implements only the hooks that it needs. The first plugin with an answer decides. */
export interface BrokerPlugin extends Part {
  /** Closes a topic to producers, so that the feature can import records into it. */
  writeModeOf?(topic: string, at: TopicState): ImportMode | undefined;
  /** Whether a change can affect {@link writeModeOf}, other than through the configs of a topic. */
  changesWriteModes?(change: MetadataChange): boolean;
  admissionOf?(topic: string): PluginAdmission | undefined;
  /** Returns the settings with which the feature holds back retention or compaction of a topic. */
  holdOf?(config: TopicConfig): Partial<LogConfig> | undefined;
  /** Whether deleted topics are removed at once, whatever `delete.topic.keep.ms` says. */
  readonly discardsDeletedTopics?: boolean;

  /** The time before which the retention of committed offsets does not begin; -1 for none. The latest time counts. */
  offsetsHeldUntilMs?(groupId: string, topic: string): number;
  /** The topic in which a group's offsets never expire, cannot be deleted, and change only in transactions. */
  protectedTopicOf?(groupId: string): string | undefined;
  /** Resolves with the reason why a group must stay, or with null. */
  checkGroupDeletion?(groupId: string): Promise<RequestError | null> | undefined;
  originOf?(clientId: string | null, topic: string): WriteOrigin | undefined;

  /** Returns the handlers with an interceptor in front of them. */
  intercept?(handlers: readonly Handler[]): readonly Handler[];
  /** Called when the controlled shutdown begins. */
  leave?(): void;
}

export class Plugins implements TopicRules, OffsetRules {
  /** Set once the broker's parts exist, and before it applies any metadata. */
  list: readonly BrokerPlugin[] = [];

  /** Returns the plugin of a class, for the handlers and the metrics of its feature. */
  get<Plugin extends BrokerPlugin>(type: abstract new (...parts: never) => Plugin): Plugin {
    return present(this.list.find((one): one is Plugin => one instanceof type), `the plugin ${type.name}`);
  }

  writeModeOf(topic: string, at: TopicState): WriteMode {
    return this.#first((one) => one.writeModeOf?.(topic, at)) ?? FOR_PRODUCERS;
  }

  changesWriteModes(change: MetadataChange): boolean {
    return this.list.some((one) => one.changesWriteModes?.(change));
  }

  admissionOf(topic: string): PluginAdmission | undefined {
    return this.#first((one) => one.admissionOf?.(topic));
  }

  /** Returns the same object for the same configs, because thousands of topics may share them. */
  readonly logConfigOf = memoized((config: TopicConfig): LogConfig => {
    const hold = this.#first((one) => one.holdOf?.(config));
    return hold === undefined ? logConfigOf(config) : { ...logConfigOf(config), ...hold };
  });

  get discardsDeletedTopics(): boolean {
    return this.list.some((one) => one.discardsDeletedTopics);
  }

  offsetsHeldUntilMs(groupId: string, topic: string): number {
    return this.list.reduce((ms, one) => Math.max(ms, one.offsetsHeldUntilMs?.(groupId, topic) ?? -1), -1);
  }

  /** Each commit calls this method and {@link originOf}, so they allocate no closure. */
  protectedTopicOf(groupId: string): string | undefined {
    let topic: string | undefined;
    for (let at = 0; at < this.list.length; at++) topic ??= this.list[at]!.protectedTopicOf?.(groupId);
    return topic;
  }

  checkGroupDeletion(groupId: string): Promise<RequestError | null> | undefined {
    return this.#first((one) => one.checkGroupDeletion?.(groupId));
  }

  originOf(clientId: string | null, topic: string): WriteOrigin | undefined {
    let origin: WriteOrigin | undefined;
    for (let at = 0; at < this.list.length; at++) origin ??= this.list[at]!.originOf?.(clientId, topic);
    return origin;
  }

  intercept(handlers: readonly Handler[]): readonly Handler[] {
    return this.list.reduce((inner, one) => one.intercept?.(inner) ?? inner, handlers);
  }

  leave(): void {
    for (const one of this.list) one.leave?.();
  }

  #first<Answer>(ask: (plugin: BrokerPlugin) => Answer | undefined): Answer | undefined {
    for (const plugin of this.list) {
      const answer = ask(plugin);
      if (answer !== undefined) return answer;
    }
    return undefined;
  }
}
