/**
 * FindCoordinator (10): which broker owns a group (key type 0), a transaction (1) or a share partition (2).
 * v4+: several keys at once (KIP-699). Their internal topics are created on first use.
 */

import { mapInGroups, type Steps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  findCoordinator,
  type FindCoordinatorResponse,
} from "../../../common/protocol/messages/10_find_coordinator.ts";
import {
  ClusterPermission,
  GroupPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { brokerAddress } from "../broker_address.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

type Coordinator = NonNullable<FindCoordinatorResponse["coordinators"]>[number];

const GROUP = 0;
const TRANSACTION = 1;
const SHARE = 2;
const FIRST_BATCHED_VERSION = 4;
const FIRST_SHARE_VERSION = 6;
const SHARE_KEY = /.:[\w-]{22}:\d{1,10}$/s;

const PERMISSIONS = { group: GroupPermission.DESCRIBE, transactionalId: TransactionPermission.DESCRIBE };

export const findCoordinatorApi = brokerApi(findCoordinator, {
  refusal({ coordinatorKeys }, error) {
    const nobody = { ...error, nodeId: -1, host: "", port: -1 };
    return { ...nobody, coordinators: coordinatorKeys.map((key) => ({ key, ...nobody })) };
  },
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context): Steps<FindCoordinatorResponse> {
      const { keyType } = request;
      const batched = context.apiVersion >= FIRST_BATCHED_VERSION;
      const keys = batched ? request.coordinatorKeys : [request.key];
      const coordinators = yield* mapInGroups(keys, (key) => find(broker, { key, keyType }, context));
      if (batched) return { coordinators };
      const [found] = coordinators as [Coordinator];
      // Sets the error message to "NONE" on success, as Kafka does before version 4.
      return found.errorCode === ErrorCode.NONE ? { ...found, errorMessage: "NONE" } : found;
    },
});

async function find(
  broker: BrokerContext,
  { key, keyType }: { key: string; keyType: number },
  context: RequestContext,
): Promise<Coordinator> {
  const refuse = (errorCode: number, errorMessage: string | null): Coordinator => ({
    key,
    nodeId: -1,
    host: "",
    port: -1,
    errorCode,
    errorMessage,
  });
  const { access } = broker;
  if (keyType === GROUP && !access.allows(context, PERMISSIONS.group, key)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED, "Group authorization failed.");
  }
  if (keyType === TRANSACTION && !access.allows(context, PERMISSIONS.transactionalId, key)) {
    return refuse(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "Transactional Id authorization failed.");
  }
  if (keyType === SHARE && !access.allows(context, ClusterPermission.CLUSTER_ACTION)) {
    return refuse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed.");
  }
  const shards = [broker.groups, broker.transactions, broker.shares.coordinator][keyType]?.shards;
  if (shards === undefined || (keyType === SHARE && context.apiVersion < FIRST_SHARE_VERSION)) {
    return refuse(ErrorCode.INVALID_REQUEST, `find coordinator: unsupported key type ${keyType}`);
  }
  if (keyType === SHARE && !SHARE_KEY.test(key)) {
    return refuse(
      ErrorCode.INVALID_REQUEST,
      `find coordinator: invalid key "${key}"; expected GROUP:TOPIC_ID:PARTITION`,
    );
  }
  const located = await shards.locate(key);
  if (typeof located !== "number") {
    return refuse(located.errorCode, `find coordinator: ${shards.topic} has no leader for "${key}"`);
  }
  const { host, port } = brokerAddress(broker, located, context);
  return { key, nodeId: located, host, port, errorCode: ErrorCode.NONE, errorMessage: "" };
}
