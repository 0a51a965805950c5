/** UndeleteTopic (1043, Sluice's own): forwards the request to the controller. */

import { undeleteTopic } from "../../../common/protocol/own/deleted_topics.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";
import { askController } from "./forwarded.ts";

export const undeleteTopicApi = brokerApi(undeleteTopic, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  serve: (broker) => async (request, context) => {
    const response = await askController(broker, undeleteTopic, request, context);
    await broker.metadata.whenCaughtUp();
    return response;
  },
});
