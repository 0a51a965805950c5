/**
 * Tells retention and compaction which records are unfinished jobs. Each replica queries the share coordinators before
 * it deletes records, so the rule survives restarts and leader changes without any stored state of its own.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { StateResponse } from "../../coordinator/share/state_requests.ts";
import { holdsUnfinishedJobs } from "../../../common/core/dead_letters.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { isInternalTopic, SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import { parsePartitionDirectoryName } from "../../log/files/file_names.ts";
import {
  ConfigResourceType,
  type MetadataImage,
  parseConfigResourceKey,
} from "../../../common/metadata/image.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { groupValue } from "../groups/group_config.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Shares } from "./shares.ts";
import { isUnavailable } from "./state_client.ts";

interface UnfinishedJobsParts {
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly shares: Pick<Shares, "states" | "warn">;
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

  /** Returns the offset of the log's first unfinished job; Infinity if no group holds records of the log. */
  async firstOffset(log: { readonly name: string; readonly topicId: Uuid | null }): Promise<number> {
    const { topicId } = log;
    const place = parsePartitionDirectoryName(log.name);
    if (topicId === null || place === null || isInternalTopic(place.topic)) return Infinity;
    if (this.#parts.metadata.topic(SHARE_STATE_TOPIC) === undefined) return Infinity;
    const offsets = await Promise.all(
      this.#groups().map((one) => this.#heldBy(one, topicId, place.partition)),
    );
    return offsets.reduce((lowest, offset) => Math.min(lowest, offset), Infinity);
  }

  async #heldBy({ groupId, readsBacklog }: HoldingGroup, topicId: Uuid, partition: number): Promise<number> {
    const { shares } = this.#parts;
    // The next retention check is the retry, so that one unavailable coordinator does not delay all other logs.
    const summaryOf = (partition: number): Promise<StateResponse> =>
      shares.states.ask({ groupId, topicId, partition }, { type: "summary" }, () => false);
    let state = await summaryOf(partition);
    if (state.errorCode === ErrorCode.NONE && state.startOffset >= 0) return state.startOffset;
    // A partition that was added while the workers were stopped has no state yet. The topic's first partition has.
    if (state.errorCode === ErrorCode.NONE && state.stateEpoch <= 0 && partition > 0) {
      state = await summaryOf(0);
    }
    if (state.errorCode === ErrorCode.NONE) return state.stateEpoch > 0 && readsBacklog ? 0 : Infinity;
    // A coordinator that moves is no problem, and one that stays away is reported as an offline partition.
    if (isUnavailable(state.errorCode)) return 0;
    shares.warn("retention and compaction wait, because the unfinished jobs of a group are unknown", {
      group: groupId,
      reason: state.errorMessage ?? errorInfo(state.errorCode).name,
    });
    return 0;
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
