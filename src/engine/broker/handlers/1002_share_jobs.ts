/**
 * ShareJobs (1002, a Sluice extension): lists the unfinished records of a share group in one partition, cancels one, or
 * makes a delayed one available now.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { shareJobs } from "../../../common/protocol/own/share_jobs.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { changeJob, listJobs } from "../shares/job_requests.ts";
import { checkOffsetsChange, checkPlace, failure, jobPermissions } from "../shares/share_requests.ts";
import { brokerApi } from "./declaration.ts";

export const shareJobsApi = brokerApi(shareJobs, {
  isOwn: true,
  audit: {
    isChange: ({ action }) => action !== "list",
    resources: ({ groupId, topicId, partition, offset, action }, response, before) =>
      succeeded(
        [response],
        () => `${action} ${before.topicName(topicId)}-${partition}@${offset} of ${groupId}`,
      ),
  },
  serve: (broker) => async (request, context) => {
    const { groupId, topicId, partition: index, action, offset } = request;
    if (action !== "list" && action !== "cancel" && action !== "runNow") {
      return {
        ...failure(ErrorCode.INVALID_REQUEST, "unknown action; expected list, cancel or runNow"),
        jobs: [],
      };
    }
    const refusal = checkOffsetsChange(
      broker,
      { groupId, permission: jobPermissions(action).group },
      context,
    );
    if (refusal !== null) return { ...refusal, jobs: [] };
    const partition = checkPlace(broker, { topicId, index }, context) ||
      broker.replicas.leaderById(topicId, index);
    if (typeof partition === "number") return { ...failure(partition), jobs: [] };
    const response = await broker.shares.sessions.visit(
      groupId,
      partition,
      (share) =>
        runSteps(action === "list" ? listJobs(share, request) : changeJob(share, action, offset), {
          loop: broker.platform,
          what: shareJobs.name,
        }),
    );
    return { jobs: [], ...response };
  },
});
