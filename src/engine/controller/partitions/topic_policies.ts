/**
 * Enforces the topic policies. Every request that creates or changes a topic passes the change to
 * {@link TopicPolicies.admit}. All policies whose prefix matches apply. Only what a change alters is checked, so a topic
 * that is older than its policy can stay outside it.
 */

import { BrokerConfig } from "../../../common/config/broker_config.ts";
import {
  effectiveValue,
  type LimitName,
  parsePolicy,
  type TopicPolicy,
} from "../../../common/config/changes/topic_policy.ts";
import { baseName, policyPrefixOf } from "../../../common/config/listeners/listener_prefix.ts";
import type { TopicConfig } from "../../../common/config/table.ts";
import { INTERNAL_TOPICS, SCHEMAS_TOPIC } from "../../../common/core/topic_names.ts";
import { brokerConfigs } from "../../../common/metadata/image.ts";
import { namedTopicConfigs } from "../../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  APPLICATION_LOGS_TOPIC,
  APPLICATIONS_TOPIC,
} from "../../../common/protocol/records/stream_applications.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Access, Asker } from "../../server/access/access.ts";
import { type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "./cluster_view.ts";
import { settledReplicas, withAutomaticMinIsr } from "./replication_defaults.ts";

/** The topics that hold the cluster's own state. They count toward no limit. */
const CLUSTER_TOPICS: ReadonlySet<string> = new Set([
  ...INTERNAL_TOPICS,
  SCHEMAS_TOPIC,
  APPLICATIONS_TOPIC,
  APPLICATION_LOGS_TOPIC,
]);

/** What a request alters. A new topic has all three fields. */
export interface TopicChange {
  readonly addedPartitions?: number;
  /** The replication factor of a new topic, or the lower factor that a reassignment gives to a partition. */
  readonly replicas?: number;
  /** All configs that are set on the topic after the change. */
  readonly configs?: ReadonlyMap<string, string>;
}

interface Usage {
  topics: number;
  partitions: number;
}

/** The policies for one request. Each admitted change counts toward the limits of the later ones. */
export class TopicPolicies {
  readonly #view: ClusterView;
  readonly #statics: BrokerConfig["statics"];
  readonly #mayActAsNode: boolean;
  readonly #stored: readonly { readonly config: string; readonly prefix: string; readonly text: string }[];
  readonly #parsed = new Map<string, TopicPolicy | string>();
  readonly #usage = new Map<string, Usage>();
  #defaults: BrokerConfig | null = null;

  constructor(
    { access, config }: { readonly access: Access; readonly config: BrokerConfig },
    view: ClusterView,
    sender: Asker,
  ) {
    this.#view = view;
    this.#statics = config.statics;
    this.#mayActAsNode = access.has(sender, ClusterPermission.CLUSTER_ACTION);
    this.#stored = [...brokerConfigs(view.image)].filter(([config]) =>
      baseName(config) === "topic.policy.PREFIX"
    )
      .map(([config, text]) => ({ config, prefix: policyPrefixOf(config)!, text }));
  }

  /** Returns POLICY_VIOLATION with the broken rule, or null. Call it after all other checks of the change. */
  admit(topic: string, change: TopicChange): Refusal | null {
    // The name alone exempts nothing, because a client can choose it.
    if (this.#mayActAsNode && CLUSTER_TOPICS.has(topic)) return null;
    const matching = this.#stored.filter(({ prefix }) => topic.startsWith(prefix));
    const added = {
      topics: this.#view.image.topics.byName.has(topic) ? 0 : 1,
      partitions: change.addedPartitions ?? 0,
    };
    for (const { config, prefix, text } of matching) {
      const policy = this.#parsed.get(text) ?? parsePolicy(text);
      this.#parsed.set(text, policy);
      // Another release may have stored a rule that this one does not know.
      const problem = typeof policy === "string"
        ? `the policy is invalid, and an administrator must correct it: ${policy}`
        : this.#totalsProblem(policy, prefix, added) ?? replicasProblem(policy, change) ??
          this.#configsProblem(policy, topic, change);
      if (problem !== null) {
        return refuse(ErrorCode.POLICY_VIOLATION, `Topic '${topic}' violates ${config}: ${problem}`);
      }
    }
    for (const { prefix } of matching) {
      const usage = this.#usage.get(prefix);
      if (usage === undefined) continue;
      usage.topics += added.topics;
      usage.partitions += added.partitions;
    }
    return null;
  }

  #totalsProblem({ limits }: TopicPolicy, prefix: string, added: Usage): string | null {
    for (const unit of ["topics", "partitions"] as const) {
      const rule: LimitName = `max.${unit}`;
      const most = limits[rule];
      if (most === undefined || added[unit] === 0) continue;
      const total = this.#usageOf(prefix)[unit] + added[unit];
      if (total > most) return `the rule is ${rule}=${most}, and the prefix would have ${total}`;
    }
    return null;
  }

  #usageOf(prefix: string): Usage {
    let usage = this.#usage.get(prefix);
    if (usage !== undefined) return usage;
    usage = { topics: 0, partitions: 0 };
    for (const { name, partitions } of this.#view.image.topics.byName.values()) {
      if (!name.startsWith(prefix) || CLUSTER_TOPICS.has(name)) continue;
      usage.topics++;
      usage.partitions += partitions.length;
    }
    this.#usage.set(prefix, usage);
    return usage;
  }

  /** Checks the values that would be in effect, including defaults, unless the topic has them already. */
  #configsProblem(policy: TopicPolicy, topic: string, change: TopicChange): string | null {
    if (policy.configs.length === 0 || (change.configs ?? change.replicas) === undefined) return null;
    const { image } = this.#view;
    const existing = image.topics.byName.get(topic);
    const named = namedTopicConfigs(image, topic);
    const replicas = settledReplicas(existing?.partitions ?? []);
    const configs = change.configs ?? named;
    const before = existing && this.#resolve(named, replicas);
    const after = this.#resolve(configs, Math.min(replicas, change.replicas ?? Infinity));
    for (const { name, text, allows } of policy.configs) {
      const value = String(effectiveValue(after, name));
      if (allows(after) || (before !== undefined && String(effectiveValue(before, name)) === value)) continue;
      const source = configs.has(name) ? "" : "the default ";
      return `the rule is ${text}, and the topic would have ${source}${value || '""'}`;
    }
    return null;
  }

  #resolve(configs: ReadonlyMap<string, string>, replicas: number): TopicConfig {
    if (this.#defaults === null) {
      // The plan's image has the newest cluster-wide defaults, and no overrides of a single broker.
      this.#defaults = new BrokerConfig(this.#statics);
      this.#defaults.setClusterDefaults(brokerConfigs(this.#view.image));
    }
    return this.#defaults.topic(withAutomaticMinIsr(configs, replicas, this.#view.replicationDefaults()));
  }
}

function replicasProblem({ limits }: TopicPolicy, { replicas = Infinity }: TopicChange): string | null {
  const least = limits["min.replication.factor"] ?? 0;
  return replicas >= least
    ? null
    : `the rule is min.replication.factor=${least}, and the topic would have ${replicas}`;
}
