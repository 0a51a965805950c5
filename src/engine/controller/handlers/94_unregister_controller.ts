/** UnregisterController (94), version 0: removes the registration of a controller that is gone for good (KIP-1312). */

import type { NodeId } from "../../../common/core/ids.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { unregisterController } from "../../../common/protocol/messages/94_unregister_controller.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { errorOf, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const unregisterControllerApi = controllerApi(unregisterController, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: {
    resources: ({ controllerId }, response) => succeeded([response], () => `controller ${controllerId}`),
  },
  serve: (controller) => async ({ controllerId }) => {
    const outcome = await controller.write(({ view, image }) => {
      if (view.metadataVersion < MetadataVersion.V4_4_IV2) {
        return refuse(
          ErrorCode.UNSUPPORTED_VERSION,
          "The current metadata.version does not support unregistering controllers.",
        );
      }
      if (controllerId === controller.meta.nodeId) {
        return refuse(ErrorCode.INVALID_REQUEST, "The active controller cannot be unregistered.");
      }
      if (!image.controllers.has(controllerId as NodeId)) {
        const message = `Controller ID ${controllerId} is not currently registered.`;
        return refuse(ErrorCode.CONTROLLER_ID_NOT_REGISTERED, message);
      }
      return { records: [{ type: "UnregisterControllerRecord", data: { controllerId } }], result: null };
    });
    return errorOf(outcome);
  },
});
