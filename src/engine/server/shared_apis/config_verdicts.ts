/** Splits a request to alter configs: this node handles some resources itself, and the controller handles the rest. */

import type {
  alterConfigs,
  AlterConfigsResponse,
} from "../../../common/protocol/messages/33_alter_configs.ts";
import type { incrementalAlterConfigs } from "../../../common/protocol/messages/44_incremental_alter_configs.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";

export type AlterRequest =
  | Decoded<typeof alterConfigs.request>
  | Decoded<typeof incrementalAlterConfigs.request>;
export type AlterResponse = AlterConfigsResponse;
export type AlteredResource = AlterRequest["resources"][number];

/** The result of changing the configs of one resource, such as a topic. */
export type Verdict = Pick<AlterResponse["responses"][number], "errorCode" | "errorMessage">;

/**
 * Builds the response to a request that alters configs. `verdicts` holds the results for the resources that this node
 * handled itself. `ask` forwards all other resources to the controller. The results keep the request's order.
 */
export async function withVerdicts<R extends AlterRequest>(
  request: R,
  verdicts: ReadonlyMap<AlteredResource, Verdict>,
  ask: (request: R) => Promise<AlterResponse>,
): Promise<AlterResponse> {
  if (verdicts.size === 0) return await ask(request);
  const others = (request.resources as readonly AlteredResource[]).filter((one) => !verdicts.has(one));
  const response = others.length === 0 ? { responses: [] } : await ask({ ...request, resources: others });
  const results = response.responses.values();
  const responses = request.resources.map((resource) => {
    const verdict = verdicts.get(resource);
    if (verdict === undefined) return results.next().value!;
    const { resourceType, resourceName } = resource;
    return { resourceType, resourceName, ...verdict };
  });
  return { ...response, responses };
}
