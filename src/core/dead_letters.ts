/**
 * The rules for the dead-letter topic of a share group (KIP-1191). Brokers apply these rules, and tools explain them to
 * users.
 */

export const DeadLetterConfig = {
  /** Of a group. */
  topic: "errors.deadletterqueue.topic.name",
  /** Of the cluster. */
  prefix: "errors.deadletterqueue.topic.name.prefix",
  createsTopics: "errors.deadletterqueue.auto.create.topics.enable",
  /** Of the dead-letter topic. */
  enabled: "errors.deadletterqueue.group.enable",
} as const;

/** The values of the configs in {@link DeadLetterConfig}. */
interface DeadLetterSettings {
  readonly prefix: string;
  readonly createsTopics: boolean;
  /** Undefined if the topic does not exist. */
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
