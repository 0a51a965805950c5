/**
 * DescribeCluster (60) on the controller listener, versions 0 to 2: the controllers that are quorum voters (KIP-919). A
 * request for brokers gets an error.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeCluster } from "../../../common/protocol/messages/60_describe_cluster.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { clusterOperations, OPERATIONS_NOT_ASKED } from "../../server/access/access.ts";
import { controllerApi } from "./declaration.ts";

const CONTROLLERS = 2;

export const describeClusterApi = controllerApi(describeCluster, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  serve(controller) {
    const { quorum, meta } = controller;
    return (request, context) => {
      // Version 0 has no endpoint type.
      const isOld = context.apiVersion === 0;
      if (request.endpointType !== CONTROLLERS) {
        return {
          errorCode: isOld
            ? ErrorCode.INVALID_REQUEST
            : request.endpointType === 1
            ? ErrorCode.MISMATCHED_ENDPOINT_TYPE
            : ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
          errorMessage: "The request was sent to an endpoint of type CONTROLLER.",
          clusterId: meta.clusterId,
          brokers: [],
        };
      }
      const controllers = quorum.voters.flatMap(({ id, endpoints }) =>
        endpoints.slice(0, 1).map(({ host, port }) => ({ brokerId: id, host, port }))
      );
      return {
        errorCode: ErrorCode.NONE,
        endpointType: CONTROLLERS,
        clusterId: meta.clusterId,
        controllerId: quorum.leadership.leaderId,
        clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
          ? clusterOperations(controller.access, context)
          : OPERATIONS_NOT_ASKED,
        brokers: controllers,
      };
    };
  },
});
