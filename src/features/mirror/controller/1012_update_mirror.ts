/**
 * UpdateMirror (1012, Sluice's own): a broker that mirrors topics from another cluster reports what it found there. The
 * controller creates or updates the local topics, and records which partitions have stopped or missed records.
 *
 * A rejected topic is listed in the response and does not affect the others. A rejected partition report fails the
 * whole request.
 */

import { mirrorsOf } from "../../../common/metadata/mirrors.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { updateMirror } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { PlanPoint } from "../../../engine/controller/context.ts";
import { followTopic, recordIncident } from "./mirror_changes.ts";
import { errorOf, isRefusal, refuse } from "../../../engine/controller/outcome.ts";
import { TopicPolicies } from "../../../engine/controller/partitions/topic_policies.ts";
import { topicCreations } from "../../../engine/controller/handlers/19_create_topics.ts";
import { controllerApi } from "../../../engine/controller/handlers/declaration.ts";

export const updateMirrorApi = controllerApi(updateMirror, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async ({ name: mirror, topics, partitions }, context) => {
    const plan = function* ({ image, view }: PlanPoint) {
      if (mirrorsOf(image).mirror.get(mirror)?.state !== "running") {
        return refuse(ErrorCode.INVALID_REQUEST, "the mirror is not running");
      }
      const policies = new TopicPolicies(controller, view, context);
      const planning = {
        mirror,
        view,
        policies,
        creations: topicCreations(controller, view, policies),
        random: controller.random,
      };
      const records: MetadataRecordDraft[] = [];
      const refusedTopics: { name: string; reason: string }[] = [];
      for (const topic of topics) {
        const decision = yield* followTopic(topic, planning);
        if (isRefusal(decision)) refusedTopics.push({ name: topic.name, reason: decision.message });
        else records.push(...decision);
      }
      for (const partition of partitions) {
        const decision = recordIncident(image, partition);
        if (isRefusal(decision)) return decision;
        records.push(...decision);
      }
      return { records, result: refusedTopics };
    };
    const outcome = await controller.write(plan, { what: updateMirror.name, awaitsBrokers: true });
    return { ...errorOf(outcome), refusedTopics: isRefusal(outcome) ? [] : outcome.result };
  },
});
