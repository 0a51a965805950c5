/**
 * The rules for the dead-letter topic of a share group (KIP-1191). Brokers apply these rules, and tools explain them to
 * users.
 */

export const DeadLetterConfig = {
  /** A group config. */
  topic: "errors.deadletterqueue.topic.name",
  /** A group config: the whole record is copied, and stays unfinished until its dead-letter record is written. */
  whole: "errors.deadletterqueue.whole.record.enable",
  /** A cluster-wide config. */
  prefix: "errors.deadletterqueue.topic.name.prefix",
  createsTopics: "errors.deadletterqueue.auto.create.topics.enable",
  /** The topic config that allows a topic to receive dead letters. */
  enabled: "errors.deadletterqueue.group.enable",
} as const;

/** The values of the configs in {@link DeadLetterConfig}. */
interface DeadLetterSettings {
  readonly prefix: string;
  readonly createsTopics: boolean;
  /**
   * The value of the topic config that allows dead letters in the target topic; undefined if the topic does not exist.
   */
  readonly enabled: string | undefined;
}

/**
 * Returns the reason why brokers refuse to write dead letters to `topic`. Returns null if brokers accept the topic or
 * will create it.
 */
export function deadLetterTopicProblem(
  topic: string,
  { prefix, createsTopics, enabled }: DeadLetterSettings,
): string | null {
  const name = `topic "${topic}"`;
  const wanted = `${DeadLetterConfig.enabled}=true`;
  if (!topic.startsWith(prefix)) {
    return `${name} does not begin with "${prefix}" (${DeadLetterConfig.prefix})`;
  }
  if (enabled === undefined) return createsTopics ? null : `${name} does not exist; create it with ${wanted}`;
  return enabled.trim().toLowerCase() === "true" ? null : `${name} does not have ${wanted}`;
}

/** The consumer group `GROUP.redrive` tracks which dead-letter records of a share group were sent back. */
export const REDRIVE_SUFFIX = ".redrive";

export const DELAYED_DELIVERY = "share.delayed.delivery.enable";

/**
 * Whether retention and compaction keep the unfinished jobs of a share group. Sluice's workers set both of these
 * configs, and a group with Kafka's defaults has neither.
 */
export function holdsUnfinishedJobs(valueOf: (config: string) => string | undefined): boolean {
  return [DELAYED_DELIVERY, DeadLetterConfig.whole].some((name) =>
    valueOf(name)?.trim().toLowerCase() === "true"
  );
}
