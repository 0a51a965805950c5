/**
 * AlterMirror (1011, Sluice's own): creates, changes, pauses, resumes, promotes or deletes a mirror. A mirror
 * replicates topics from another cluster into read-only local topics; promotion makes them writable.
 */

import { alterMirror } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";
import { changeMirror } from "../mirrors/mirror_changes.ts";
import { errorOf, isRefusal } from "../outcome.ts";

export function alterMirrorHandler(controller: ControllerContext): Handler {
  return handler(alterMirror, async (request) => {
    const { validateOnly } = request;
    const outcome = await controller.write(({ image }) => {
      const records = changeMirror(image, request, { nowMs: controller.platform.clock.wallMs() });
      return isRefusal(records) ? records : { records: validateOnly ? [] : records, result: null };
    }, { validateOnly, what: alterMirror.name, awaitsBrokers: true });
    return { ...errorOf(outcome), topics: [], notices: [] };
  }, { isOwn: true, needs: controller.access.onCluster(ClusterPermission.ALTER) });
}
