/**
 * UndeleteTopic (1043, Sluice's own): creates a deleted topic again with its id. The request says which brokers have
 * kept its records. They rename their directories back when they apply the metadata.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { undeleteTopic } from "../../../common/protocol/own/deleted_topics.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { errorOf, isRefusal, refuse } from "../outcome.ts";
import { TopicPolicies } from "../partitions/topic_policies.ts";
import { topicCreations } from "./19_create_topics.ts";
import { controllerApi } from "./declaration.ts";

export const undeleteTopicApi = controllerApi(undeleteTopic, {
  isOwn: true,
  isForwarded: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: { resources: ({ name }, response) => succeeded([response], () => name) },
  serve: (controller) => async (request, context) => {
    const { access } = controller;
    const { name, validateOnly } = request;
    if (
      !access.has(context, ClusterPermission.CREATE) && !access.allows(context, TopicPermission.CREATE, name)
    ) {
      return errorOf(refuse(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Authorization failed."));
    }
    const outcome = await controller.write(function* ({ view }) {
      const creations = topicCreations(controller, view, new TopicPolicies(controller, view, context));
      const records = yield* creations.planUndelete(request);
      return isRefusal(records) ? records : { records: validateOnly ? [] : records, result: null };
    }, { validateOnly, what: undeleteTopic.name, awaitsBrokers: true });
    return errorOf(outcome);
  },
});
