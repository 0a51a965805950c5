/**
 * Creates the internal topics of a streams group (KIP-1071) with the permissions of the member whose heartbeat found
 * them missing. Remembers the failures for heartbeat and describe responses.
 */

import type { InternalTopic } from "../../coordinator/group/streams/topology.ts";
import { createTopics } from "../../../common/protocol/messages/19_create_topics.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { AutoTopics } from "../auto_topics.ts";
import { type ForwardingParts, forwardToController } from "../controller_link/forwarding.ts";
import { clientFields } from "../../server/request_log/fields.ts";

/** The number of topics that a failure names. All names of a large topology would not fit into a Kafka string. */
const NAMED_TOPICS = 3;

/** The failures of the last attempt, by the list of missing topics. A group has the same list until a topic changes. */
const lastFailures = new WeakMap<readonly InternalTopic[], readonly string[]>();

/** Starts to create the missing topics that the member may create. */
export function createInternalTopics(
  broker: ForwardingParts & { readonly autoTopics: AutoTopics },
  missing: readonly InternalTopic[],
  context: RequestContext,
): void {
  const { access, autoTopics } = broker;
  const mayCreateAll = access.has(context, ClusterPermission.CREATE);
  const byRight = Map.groupBy(
    missing,
    ({ name }) => mayCreateAll || access.allows(context, TopicPermission.CREATE, name),
  );
  const allowed = byRight.get(true) ?? [];
  const denied = byRight.get(false) ?? [];
  const asClient = { ...context, apiVersion: createTopics.request.versions.max };
  const failed = autoTopics.createInBackground(
    allowed.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      partitions,
      replicationFactor: replicationFactor || -1,
      configs: Object.fromEntries(topicConfigs.map(({ key, value }) => [key, value])),
    })),
    autoTopics.logged(
      (request) => forwardToController(broker, createTopics, { request, context: asClient }),
      { ...clientFields(context), reason: "it is an internal topic of a streams group" },
    ),
  );
  lastFailures.set(missing, [
    ...failureOf("Unauthorized to CREATE on topics", denied.map(({ name }) => name)),
    ...failureOf("Creation failed:", failed.map(({ topic, reason }) => `${topic} (${reason})`)),
  ]);
}

/** Adds the reasons why the missing topics do not appear to the status that names them. */
export function withCreationFailures(statusDetail: string, missing: readonly InternalTopic[]): string {
  return [statusDetail, ...lastFailures.get(missing) ?? []].join("; ");
}

function failureOf(lead: string, topics: readonly string[]): string[] {
  if (topics.length === 0) return [];
  const more = topics.length - NAMED_TOPICS;
  return [`${lead} ${topics.slice(0, NAMED_TOPICS).join(",")}${more > 0 ? ` and ${more} more` : ""}.`];
}
