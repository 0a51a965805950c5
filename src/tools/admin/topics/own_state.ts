/**
 * Guards the internal topics that hold a cluster's own state against admin operations that would destroy it. This is a
 * safety check in the tools, not authorization by the brokers.
 */

import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC } from "../../../common/core/topic_names.ts";
import { APPLICATIONS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import { OperationError } from "../errors.ts";
import { boolean, withDefault } from "../schema.ts";

const CONTENTS: ReadonlyMap<string, string> = new Map([
  [OFFSETS_TOPIC, "the offsets of all groups"],
  [TRANSACTIONS_TOPIC, "the state of all transactions"],
  [SHARE_STATE_TOPIC, "the state of all share groups"],
  [APPLICATIONS_TOPIC, "all deployed applications"],
  ["_schemas", "all schemas"],
  ["__remote_log_metadata", "the list of all segments in remote storage"],
]);

/** The input field that turns the guard off. */
export const force = withDefault(
  boolean({
    description: "Allow the change even if it destroys the cluster's own state, such as `_schemas`.",
  }),
  false,
);

export const OWN_STATE_TOPICS: readonly string[] = [...CONTENTS.keys()];

export function holdsOwnState(topic: string): boolean {
  return CONTENTS.has(topic);
}

/** The warning for a new topic that will hold the cluster's own state, if its configs may let records expire. */
export function expiryWarning(topic: string, configs: ReadonlyMap<string, string>): string | undefined {
  if (
    !holdsOwnState(topic) || configs.get("cleanup.policy") === "compact" ||
    configs.get("retention.ms") === "-1"
  ) {
    return undefined;
  }
  return `it is internal, and will hold ${CONTENTS.get(topic)}, which its retention may delete`;
}

/** The warning for an internal topic whose retention or cleanup configs `names` are reset; null for other topics. */
export function inheritanceWarning(topic: string, names: readonly string[]): string | null {
  if (!holdsOwnState(topic) || names.length === 0) return null;
  return `it is internal, and holds ${CONTENTS.get(topic)}; ` +
    `without its own ${names.join(" and ")}, a change of the brokers' defaults may delete them`;
}

/** Throws if `topic` holds the cluster's own state, unless `force` is set. `action` is a verb such as "delete". */
export function guardOwnState(action: string, topic: string, options: { readonly force?: boolean }): void {
  if (options.force || !holdsOwnState(topic)) return;
  throw new OperationError(
    "forbidden",
    `cannot ${action} topic "${topic}": it is internal, and holds ${CONTENTS.get(topic)}`,
    "To do it anyway, pass --force to the command, or force=true to the operation.",
  );
}
