/**
 * UnregisterBroker (64), version 0: removes the registration of a broker; its replicas stay offline (KIP-631).
 *
 * Normally the broker may register again at its next start. The request field `staysOut`, a Sluice extension, forbids
 * this by marking the node as decommissioned. That also works for a controller-only node.
 *
 * With `staysOut`, the request fails if the broker still has replicas, for example because a new one was assigned after
 * the broker was drained. Replicas of leaderless partitions do not count.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { keepOut } from "../../../common/metadata/removed_nodes.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { unregisterBroker as api } from "../../../common/protocol/messages/64_unregister_broker.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { unregisterBroker } from "../brokers/broker_changes.ts";
import { errorOf, isRefusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const unregisterBrokerApi = controllerApi(api, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: { resources: ({ brokerId }, response) => succeeded([response], () => `broker ${brokerId}`) },
  serve: (controller) => async ({ brokerId, staysOut }) => {
    const id = brokerId as NodeId;
    const outcome = await controller.write(({ view, image }) => {
      const broker = image.brokers.get(id);
      const kept = staysOut ? [keepOut(id)] : [];
      if (broker !== undefined) {
        const held = staysOut ? ledPartitionOn(image, id) : null;
        if (held !== null) {
          return refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, `Broker ${id} still has a replica of ${held}.`);
        }
        return { records: [...kept, ...unregisterBroker(view, broker)], result: null };
      }
      if (staysOut && image.controllers.has(id)) return { records: kept, result: null };
      const message = `Broker ID ${brokerId} is not currently registered`;
      return refuse(ErrorCode.BROKER_ID_NOT_REGISTERED, message);
    });
    if (!isRefusal(outcome)) controller.heartbeats.remove(id);
    return errorOf(outcome);
  },
});

/** Finds a partition that has a leader and has a replica on the broker `id`. Returns the partition's name, or null. */
function ledPartitionOn({ topics }: MetadataImage, id: NodeId): string | null {
  for (const { name, partitions } of topics.byName.values()) {
    const index = partitions.findIndex(({ leader, replicas }) => leader >= 0 && replicas.includes(id));
    if (index >= 0) return `${name}-${index}`;
  }
  return null;
}
