/** The numeric codes and the names that Kafka uses for the fields of an ACL, such as resource type and operation. */

/** The types of resources. */
export const ResourceType = {
  ANY: 1,
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
} as const;

/** The codes of the ACL operations. An ACL with the operation ALL applies to every operation. */
export const AclOperation = {
  ANY: 1,
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;

/** How the resource name of an ACL or ACL filter is matched. Stored ACLs use only LITERAL and PREFIXED. */
export const PatternType = { ANY: 1, MATCH: 2, LITERAL: 3, PREFIXED: 4 } as const;

export const PermissionType = { ANY: 1, DENY: 2, ALLOW: 3 } as const;

/** The name of the only resource of type CLUSTER. */
export const CLUSTER_NAME = "kafka-cluster";

/** Matches every name, host or user. */
export const WILDCARD = "*";

/** Returns the name of `code` in the table `names`, such as "TOPIC", or "UNKNOWN" if the code is not in the table. */
export function nameOf(names: Readonly<Record<string, number>>, code: number): string {
  return Object.entries(names).find(([, value]) => value === code)?.[0] ?? "UNKNOWN";
}
