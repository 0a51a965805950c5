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
import { type ConnectionInfo, NO_RESPONSE, type Pushes, type RequestContext } from "../../server/handlers.ts";
import { readsNearby } from "../fetch/readers.ts";
import { Forwarder } from "../replication/forwarder.ts";
import { brokerApi } from "./declaration.ts";

export const forwardApi = brokerApi(forward, {
  isOwn: true,
  isEnabled: ({ config }) => config.get("replica.forwarding.enable"),
  serve({ access, config, replicas }) {
    const forwarders = new WeakMap<ConnectionInfo, Forwarder>();
    const begin = ({ connection, apiVersion }: RequestContext, pushes: Pushes) => {
      const made = new Forwarder({ replicas, pushes, apiVersion, isEager: readsNearby(config) });
      forwarders.set(connection, made);
      connection.onClose(() => made.close());
      return made;
    };
    return (request, context) => {
      const { connection } = context;
      const { pushes } = connection;
      if (pushes === undefined || !access.allows(context, ClusterPermission.CLUSTER_ACTION)) {
        connection.close();
      } else (forwarders.get(connection) ?? begin(context, pushes)).onRequest(request);
      return NO_RESPONSE;
    };
  },
});
