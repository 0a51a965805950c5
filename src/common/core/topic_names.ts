/**
 * The rules for valid and colliding topic names, and the names of the internal topics of Kafka and of stream
 * applications.
 */

/** The offsets that consumer groups have committed. */
export const OFFSETS_TOPIC = "__consumer_offsets";
/** The state of transactions. */
export const TRANSACTIONS_TOPIC = "__transaction_state";
/** The states of records in share groups. */
export const SHARE_STATE_TOPIC = "__share_group_state";

/** The schemas of the registry. Kafka does not mark it as internal. */
export const SCHEMAS_TOPIC = "_schemas";

/** The topic that stores the deployed stream applications and their status on each broker. */
export const APPLICATIONS_TOPIC = "__sluice_streams";

export const INTERNAL_TOPICS: ReadonlySet<string> = new Set([
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
  SHARE_STATE_TOPIC,
]);

/** Whether Kafka marks a topic as internal. */
export function isInternalTopic(name: string): boolean {
  return INTERNAL_TOPICS.has(name);
}

/** The topic that describes a stream application. The application's id is also its group id. */
export const applicationTopic = (applicationId: string): string => `${applicationId}-sluice-application`;

/** The suffixes of the internal topics of a stream application. */
export const APPLICATION_TOPIC = /-(changelog|repartition|sluice-application|sluice-queries)$/;

/** Derives the ids of stream applications from the names of their internal topics. Longer ids come first. */
export function applicationsAmong(topics: Iterable<string>): string[] {
  return [...topics].flatMap((name) => /^(.+)-sluice-(application|queries)$/.exec(name)?.[1] ?? [])
    .filter((id, at, all) => all.indexOf(id) === at).sort((a, b) => b.length - a.length);
}

/** The application, from {@link applicationsAmong}, that owns an internal topic; undefined for any other topic. */
export function applicationOf(topic: string, applications: readonly string[]): string | undefined {
  return APPLICATION_TOPIC.test(topic) ? applications.find((id) => topic.startsWith(`${id}-`)) : undefined;
}

/**
 * The maximum length of a topic name. A longer name, with its partition number and suffix, would not fit into a file
 * name.
 */
export const MAX_NAME_LENGTH = 249;

/** Validates a topic name. Returns the error message, or null if the name is valid. */
export function topicNameProblem(name: string): string | null {
  if (name === "") return "Topic name is invalid: the empty string is not allowed.";
  if (name === "." || name === "..") return `Topic name is invalid: '${name}' names a directory.`;
  if (name.length > MAX_NAME_LENGTH) {
    return `Topic name is invalid: it has ${name.length} characters, more than ${MAX_NAME_LENGTH}.`;
  }
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    return `Topic name is invalid: '${name}' has characters other than ASCII letters, digits, '.', '_' and '-'.`;
  }
  return null;
}

/** Whether a topic may have this name. */
export function isValidTopicName(name: string): boolean {
  return topicNameProblem(name) === null;
}

/**
 * Returns the key for detecting name collisions. Topics whose names differ only in "." and "_" share a metric name, so
 * only one of them may exist.
 */
export function collisionKey(name: string): string {
  return name.replaceAll(".", "_");
}

/**
 * Returns whether a topic name contains "." or "_". Kafka treats names that differ only in these characters as
 * colliding.
 */
export function hasCollisionChars(name: string): boolean {
  return name.includes(".") || name.includes("_");
}

/** Whether a topic holds the progress of groups: their committed offsets, or the state of their jobs. */
export function isCoordinatorTopic(name: string): boolean {
  return name === OFFSETS_TOPIC || name === SHARE_STATE_TOPIC;
}
