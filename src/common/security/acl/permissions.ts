/**
 * The permissions that handlers check. A `Permission` is an ACL operation on a type of resource. They are named as in
 * Kafka's documentation: `TopicPermission.READ` is READ on Topic.
 */

import { AclOperation as Op, ResourceType } from "./names.ts";

/** One operation on one type of resource. */
export interface Permission {
  readonly resourceType: number;
  readonly operation: number;
  /** A small number that uniquely identifies this permission, used as an array index. */
  readonly id: number;
}

/**
 * The valid operations for each resource type. These operations are also checked when a client asks for its authorized
 * operations (KIP-430).
 */
export const operationsOf: Readonly<Record<number, readonly number[]>> = {
  [ResourceType.TOPIC]: [
    Op.READ,
    Op.WRITE,
    Op.CREATE,
    Op.DESCRIBE,
    Op.DELETE,
    Op.ALTER,
    Op.DESCRIBE_CONFIGS,
    Op.ALTER_CONFIGS,
  ],
  [ResourceType.GROUP]: [Op.READ, Op.DESCRIBE, Op.DELETE, Op.DESCRIBE_CONFIGS, Op.ALTER_CONFIGS],
  [ResourceType.CLUSTER]: [
    Op.CREATE,
    Op.CLUSTER_ACTION,
    Op.DESCRIBE_CONFIGS,
    Op.ALTER_CONFIGS,
    Op.IDEMPOTENT_WRITE,
    Op.ALTER,
    Op.DESCRIBE,
  ],
  [ResourceType.TRANSACTIONAL_ID]: [Op.DESCRIBE, Op.WRITE, Op.TWO_PHASE_COMMIT],
  [ResourceType.DELEGATION_TOKEN]: [Op.DESCRIBE],
  [ResourceType.USER]: [Op.CREATE_TOKENS, Op.DESCRIBE_TOKENS],
};

/** Every ACL operation code is smaller than this number. */
const OPERATIONS = 16;

/** Creates the permission to perform `operation` on resources of type `resourceType`. */
export function rightTo(operation: number, resourceType: number): Permission {
  return { resourceType, operation, id: resourceType * OPERATIONS + operation };
}

const topic = (operation: number) => rightTo(operation, ResourceType.TOPIC);
const group = (operation: number) => rightTo(operation, ResourceType.GROUP);
const cluster = (operation: number) => rightTo(operation, ResourceType.CLUSTER);
const transaction = (operation: number) => rightTo(operation, ResourceType.TRANSACTIONAL_ID);

export const TopicPermission = {
  READ: topic(Op.READ),
  WRITE: topic(Op.WRITE),
  CREATE: topic(Op.CREATE),
  DELETE: topic(Op.DELETE),
  ALTER: topic(Op.ALTER),
  DESCRIBE: topic(Op.DESCRIBE),
  DESCRIBE_CONFIGS: topic(Op.DESCRIBE_CONFIGS),
  ALTER_CONFIGS: topic(Op.ALTER_CONFIGS),
} as const;

export const GroupPermission = {
  READ: group(Op.READ),
  DELETE: group(Op.DELETE),
  DESCRIBE: group(Op.DESCRIBE),
  DESCRIBE_CONFIGS: group(Op.DESCRIBE_CONFIGS),
  ALTER_CONFIGS: group(Op.ALTER_CONFIGS),
} as const;

export const ClusterPermission = {
  CREATE: cluster(Op.CREATE),
  DELETE: cluster(Op.DELETE),
  ALTER: cluster(Op.ALTER),
  DESCRIBE: cluster(Op.DESCRIBE),
  CLUSTER_ACTION: cluster(Op.CLUSTER_ACTION),
  DESCRIBE_CONFIGS: cluster(Op.DESCRIBE_CONFIGS),
  ALTER_CONFIGS: cluster(Op.ALTER_CONFIGS),
  IDEMPOTENT_WRITE: cluster(Op.IDEMPOTENT_WRITE),
} as const;

/** Permissions on a transactional id. */
export const TransactionPermission = {
  WRITE: transaction(Op.WRITE),
  DESCRIBE: transaction(Op.DESCRIBE),
  TWO_PHASE_COMMIT: transaction(Op.TWO_PHASE_COMMIT),
} as const;

/** The prefix of the transactional ids that a node chooses for `POST /transactions`. */
export const REST_TRANSACTION_PREFIX = "sluice-rest-";

/** Permissions on a delegation token. The resource name is the token id. */
export const TokenPermission = { DESCRIBE: rightTo(Op.DESCRIBE, ResourceType.DELEGATION_TOKEN) } as const;

/** Permissions on the delegation tokens of another user. The resource name is that user, as `User:name`. */
export const UserPermission = {
  CREATE_TOKENS: rightTo(Op.CREATE_TOKENS, ResourceType.USER),
  DESCRIBE_TOKENS: rightTo(Op.DESCRIBE_TOKENS, ResourceType.USER),
} as const;
