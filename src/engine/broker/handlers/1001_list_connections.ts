/** ListConnections (1001, Sluice's own): the open connections of this broker's listeners. */

import { mapSteps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { listConnections } from "../../../common/protocol/own/list_connections.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { impersonatorOf } from "../../../common/security/principal.ts";
import { THROTTLED_FOR_MS } from "../../../common/security/quota/limits.ts";
import { brokerApi } from "./declaration.ts";

/** Longer names are cut to this length. Clients choose their own names, and long ones would make the response large. */
const MAX_NAME_LENGTH = 255;

const shortened = (name: string | null) => name?.slice(0, MAX_NAME_LENGTH).toWellFormed() ?? null;

const PERMISSIONS = { cluster: ClusterPermission.DESCRIBE };

export const listConnectionsApi = brokerApi(listConnections, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(PERMISSIONS.cluster),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* ({ onlyThrottled, withMetrics }) {
      const reporting = Map.groupBy(
        withMetrics ? broker.telemetry.clients() : [],
        ({ connectionId }) => connectionId,
      );
      const { clock } = broker.platform;
      const sinceMs = clock.monotonicMs() - THROTTLED_FOR_MS;
      const listed = [...broker.connections()].filter(({ activity }) =>
        !onlyThrottled || activity.throttledUntilMs > sinceMs
      );
      const connections = yield* mapSteps(listed, (connection) => {
        const { listener, remote, activity, lastActiveMs, idle, principal } = connection;
        const via = impersonatorOf(principal);
        const nowMs = clock.monotonicMs();
        return {
          ...activity,
          listener,
          host: shortened(remote.host)!,
          port: remote.port,
          user: connection.isLoggedIn ? shortened(principal.name) : null,
          via: via === undefined ? null : { user: shortened(via.name)!, host: principal.viaHost! },
          clientId: shortened(activity.clientId),
          software: shortened(activity.software),
          openMs: Math.round(nowMs - activity.openedMs),
          // A client that waits for a response is not idle.
          idleMs: idle ? Math.round(nowMs - lastActiveMs) : 0,
          isThrottled: activity.throttledUntilMs > sinceMs,
          metrics:
            reporting.get(connection.id)?.flatMap(({ series, instanceId, ageMs }) =>
              series.map((one) => ({ ...one, instanceId, ageMs }))
            ) ?? [],
        };
      });
      return { errorCode: ErrorCode.NONE, connections, nodeUsers: broker.nodeUsers() };
    },
});
