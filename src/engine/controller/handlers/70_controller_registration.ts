/**
 * ControllerRegistration (70), version 0: a controller registers its endpoints and features (KIP-919). A new node may
 * take the id of a decommissioned one.
 */

import { MetadataVersion } from "../../../common/metadata/features.ts";
import { letIn } from "../../../common/metadata/removed_nodes.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { controllerRegistration } from "../../../common/protocol/messages/70_controller_registration.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { errorOf, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const controllerRegistrationApi = controllerApi(controllerRegistration, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const { controllerId, incarnationId, listeners, features, joins } = request;
    const outcome = await controller.write(({ view, image }) => {
      if (view.metadataVersion < MetadataVersion.V3_7_IV0) {
        const message = "The current metadata.version does not support controller registration.";
        return refuse(ErrorCode.UNSUPPORTED_VERSION, message);
      }
      const data = { controllerId, incarnationId, zkMigrationReady: false, endPoints: listeners, features };
      const readmission = joins ? letIn(image, controllerId) : [];
      return { records: [...readmission, { type: "RegisterControllerRecord", data }], result: null };
    });
    return errorOf(outcome);
  },
});
