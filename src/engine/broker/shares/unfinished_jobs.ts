/**
 * Tells retention and compaction which records are unfinished jobs. Each replica queries the coordinators before it
 * deletes records, so the rule survives restarts and leader changes without any stored state of its own.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { stateError } from "../../coordinator/share/state_requests.ts";
import { holdsUnfinishedJobs } from "../../../common/core/dead_letters.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import { parsePartitionDirectoryName, type TopicPartition } from "../../log/files/file_names.ts";
import type { HeldJob } from "../../log/log_context.ts";
import { type MetadataImage, parseConfigResourceKey } from "../../../common/metadata/image.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { groupValue } from "../groups/group_config.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Shares } from "./shares.ts";
import { isUnavailable } from "./state_client.ts";

interface UnfinishedJobsParts {
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly shares: Pick<Shares, "states" | "leaders" | "warn">;
  /** The name that a topic had at its deletion, as long as its undelete has not finished. */
  readonly formerName: (topicId: Uuid) => string | undefined;
}

interface HoldingGroup {
  readonly groupId: string;
  /** Whether the group starts with the oldest record of a partition that it has not read yet. */
  readonly readsBacklog: boolean;
}

export class UnfinishedJobs {
  readonly #parts: UnfinishedJobsParts;
  #known: { readonly configs: MetadataImage["configs"]; readonly groups: HoldingGroup[] } | null = null;

  constructor(parts: UnfinishedJobsParts) {
    this.#parts = parts;
  }

  /** Returns the log's first unfinished job, which may be its end; null if no group holds the log. */
  async first(
    { name, topicId, isKept = false }: {
      readonly name: string;
      readonly topicId: Uuid | null;
      readonly isKept?: boolean;
    },
  ): Promise<HeldJob | null> {
    const place = parsePartitionDirectoryName(name);
    if (topicId === null || place === null) return null;
    // A deleted topic has no state, so any record may be a job. The same holds for one that has come back under a name
    // that its groups do not know yet.
    const formerName = isKept ? place.topic : this.#parts.formerName(topicId);
    const lacksState = formerName !== undefined && (isKept || formerName !== place.topic);
    const jobs = await Promise.all(
      this.#groups().flatMap((group) => [
        ...lacksState ? [this.#startIfSubscribed(group.groupId, formerName)] : [],
        ...isKept ? [] : [this.#firstOf(group, { ...place, topicId })],
      ]),
    );
    return jobs.reduce(
      (first, job) => job !== null && job.offset < (first?.offset ?? Infinity) ? job : first,
      null,
    );
  }

  async #firstOf(
    { groupId, readsBacklog }: HoldingGroup,
    { topic, topicId, partition }: TopicPartition & { readonly topicId: Uuid },
  ): Promise<HeldJob | null> {
    const { shares, metadata } = this.#parts;
    const unknown = { groupId, offset: 0, isUnknown: true };
    // The next retention check is the retry, so that one unavailable coordinator does not delay all other logs.
    const state = metadata.topic(SHARE_STATE_TOPIC) === undefined
      ? stateError(ErrorCode.NONE)
      : await shares.states.ask({ groupId, topicId, partition }, { type: "summary" }, () => false);
    if (state.errorCode !== ErrorCode.NONE) {
      // A coordinator that moves is no problem, and one that stays away is reported as an offline partition.
      // Nor is a topic that has just been deleted.
      if (isUnavailable(state.errorCode) || state.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        return unknown;
      }
      shares.warn("retention and compaction wait, because the unfinished jobs of a group are unknown", {
        group: groupId,
        reason: state.errorMessage ?? errorInfo(state.errorCode).name,
      });
      return unknown;
    }
    if (state.startOffset >= 0) return { groupId, offset: state.startOffset };
    if (!readsBacklog) return null;
    // A topic or a partition that was created while the workers were stopped has no state yet.
    return state.stateEpoch > 0 ? { groupId, offset: 0 } : await this.#startIfSubscribed(groupId, topic);
  }

  async #startIfSubscribed(groupId: string, topic: string): Promise<HeldJob | null> {
    const isSubscribed = await this.#parts.shares.leaders.isSubscribed(groupId, topic);
    if (isSubscribed === null) return { groupId, offset: 0, isUnknown: true };
    return isSubscribed ? { groupId, offset: 0 } : null;
  }

  #groups(): readonly HoldingGroup[] {
    const { config, metadata: { image: { configs } } } = this.#parts;
    if (this.#known?.configs === configs) return this.#known.groups;
    const groups: HoldingGroup[] = [];
    for (const [key, overrides] of configs) {
      const { type, name } = parseConfigResourceKey(key);
      if (type !== ConfigResourceType.GROUP || !holdsUnfinishedJobs((name) => overrides.get(name))) continue;
      const readsBacklog = groupValue({ config, overrides }, "share.auto.offset.reset") !== "latest";
      groups.push({ groupId: name, readsBacklog });
    }
    this.#known = { configs, groups };
    return groups;
  }
}
