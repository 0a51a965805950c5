/**
 * Checks the permissions to read and change the configs of a resource, for DescribeConfigs, AlterConfigs and
 * IncrementalAlterConfigs.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import type { Access, Asker } from "./access.ts";

type Operation = "DESCRIBE_CONFIGS" | "ALTER_CONFIGS";

/** The authorization error. */
interface ConfigsError {
  readonly errorCode: number;
  /** The error message. It has exactly Kafka's wording, because scripts depend on that text. */
  readonly errorMessage: string;
}

interface Need {
  readonly permissions: Readonly<Record<Operation, Permission>>;
  readonly error: ConfigsError;
  /** Whether the permission is needed on the named resource. If false, it is needed on the cluster. */
  readonly isNamed: boolean;
}

function failed(errorCode: number, what: string): ConfigsError {
  return { errorCode, errorMessage: `${what} authorization failed.` };
}

const onCluster: Need = {
  permissions: ClusterPermission,
  error: failed(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster"),
  isNamed: false,
};

/**
 * The permissions needed for each config resource type: topic (2), broker (4), broker logger (8), client metrics (16)
 * and group (32).
 */
const needs: Readonly<Record<number, Need>> = {
  2: {
    permissions: TopicPermission,
    error: failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Topic"),
    isNamed: true,
  },
  4: onCluster,
  8: onCluster,
  16: onCluster,
  32: {
    permissions: GroupPermission,
    error: failed(ErrorCode.GROUP_AUTHORIZATION_FAILED, "Group"),
    isNamed: true,
  },
};

/**
 * Returns the authorization error, or null if the client has the permission. Also returns null for an unknown resource
 * type, which the caller must reject.
 */
export function configsError(
  access: Access,
  asker: Asker,
  resource: { readonly resourceType: number; readonly resourceName: string; readonly operation: Operation },
): ConfigsError | null {
  const need = needs[resource.resourceType];
  if (need === undefined) return null;
  const permission = need.permissions[resource.operation];
  const name = need.isNamed ? [resource.resourceName] as const : [] as const;
  return access.allows(asker, permission, ...name) ? null : need.error;
}
