/**
 * AlterMirror (1011, Sluice's own): creates, changes, pauses, resumes, promotes or deletes a mirror. A mirror
 * replicates topics from another cluster into read-only local topics; promotion makes them writable.
 */

import { alterMirror } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../../engine/server/access/audit_log.ts";
import { changeMirror } from "./mirror_changes.ts";
import { errorOf, isRefusal } from "../../../engine/controller/outcome.ts";
import { controllerApi } from "../../../engine/controller/handlers/declaration.ts";

export const alterMirrorApi = controllerApi(alterMirror, {
  isOwn: true,
  isForwarded: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: {
    resources: ({ action, name, source, topics }, response) =>
      succeeded(
        [response],
        () =>
          [action, "mirror", name, source && `from ${source}`, topics?.join("+")].filter(Boolean).join(" "),
      ),
  },
  serve: (controller) => async (request) => {
    const { validateOnly } = request;
    const outcome = await controller.write(({ image }) => {
      const records = changeMirror(image, request, { nowMs: controller.platform.clock.wallMs() });
      return isRefusal(records) ? records : { records: validateOnly ? [] : records, result: null };
    }, { validateOnly, what: alterMirror.name, awaitsBrokers: true });
    return { ...errorOf(outcome), topics: [], notices: [] };
  },
});
