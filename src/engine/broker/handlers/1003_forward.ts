/**
 * Forward (1003, a Sluice extension): a follower begins, acknowledges or ends push replication, in which the leader
 * sends new batches without waiting for a Fetch. The request has no response of its own: the connection's `Forwarder`
 * pushes the batches as responses.
 *
 * The follower needs CLUSTER_ACTION, like its Fetch. A refusal closes the connection; the follower then fetches, and
 * learns the reason.
 */

import { forward } from "../../../common/protocol/own/forward.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { type ConnectionInfo, type Handler, handler, NO_RESPONSE } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { readsNearby } from "../fetch/read_replicas.ts";
import { Forwarder } from "../replication/forwarder.ts";

export function forwardHandler({ access, config, replicas }: BrokerContext): Handler {
  const forwarders = new WeakMap<ConnectionInfo, Forwarder>();
  const self = handler(forward, (request, context) => {
    const { connection } = context;
    const { pushes } = connection;
    if (pushes === undefined || !access.allows(context, ClusterPermission.CLUSTER_ACTION)) {
      connection.close();
      return NO_RESPONSE;
    }
    let forwarder = forwarders.get(connection);
    if (forwarder === undefined) {
      const made = new Forwarder({ replicas, pushes, handler: self, isEager: readsNearby(config) });
      forwarders.set(connection, forwarder = made);
      connection.onClose(() => made.close());
    }
    forwarder.onRequest(request);
    return NO_RESPONSE;
  }, { isOwn: true });
  return self;
}
