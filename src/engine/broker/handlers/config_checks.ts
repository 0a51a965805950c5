/**
 * Checks the parts of a config change that a controller cannot check for this broker:
 * - Files must be readable.
 * - Addresses must be free.
 * - Logger levels must be valid.
 *
 * As in Kafka, each resource of a request is accepted or rejected separately. A client sees the reason for a rejection
 * only if it has permission to change the resource.
 */

import { applyChanges } from "../../../common/config/changes/alter.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { alterConfigs } from "../../../common/protocol/messages/33_alter_configs.ts";
import { incrementalAlterConfigs } from "../../../common/protocol/messages/44_incremental_alter_configs.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { configsError } from "../../server/access/config_access.ts";
import type { RequestContext } from "../../server/handlers.ts";
import {
  type AlteredResource,
  type AlterRequest,
  type AlterResponse,
  type Verdict,
  withVerdicts,
} from "../../server/shared_apis/config_verdicts.ts";
import { loggersVerdict } from "../../server/shared_apis/loggers.ts";
import type { BrokerContext } from "../context.ts";

const BROKER = 4;

/** Returns `request` if it is an AlterConfigs or IncrementalAlterConfigs request, otherwise null. */
export function configsRequest(api: Api, request: unknown): AlterRequest | null {
  return api.key === alterConfigs.key || api.key === incrementalAlterConfigs.key
    ? request as AlterRequest
    : null;
}

/**
 * Checks a config change on this broker, and then calls `ask` to forward it to the controller.
 *
 * Logger changes and resources that fail the check are not forwarded. This broker responds to them itself.
 */
export async function checkedConfigs(
  broker: BrokerContext,
  { request, context }: { readonly request: AlterRequest; readonly context: RequestContext },
  ask: (request: AlterRequest) => Promise<AlterResponse>,
): Promise<AlterResponse> {
  const verdicts = new Map<AlteredResource, Verdict>();
  for (const resource of request.resources) {
    const verdict = loggersVerdict(broker, resource, { asker: context, ...request }) ??
      await configRefusal(broker, resource, context);
    if (verdict === null) continue;
    verdicts.set(resource, verdict);
    const log = broker.audit.begin(context, broker.apis.get(incrementalAlterConfigs), {
      ...request,
      resources: [resource],
    });
    log?.({ responses: [verdict] });
  }
  return await withVerdicts(request, verdicts, ask);
}

async function configRefusal(
  broker: BrokerContext,
  resource: AlteredResource,
  context: RequestContext,
): Promise<Verdict | null> {
  const { resourceType, resourceName } = resource;
  if (resourceType !== BROKER || resourceName !== String(broker.nodeId)) return null;
  const wanted = { resourceType, resourceName, operation: "ALTER_CONFIGS" } as const;
  if (configsError(broker.access, context, wanted) !== null) return null;
  const settings = settingsAfter(broker, resource);
  // Runs only the checks that need this broker's machine. The controller does all other validation.
  const errorMessage = settings === null ? null : await broker.checkConfigs(settings);
  return errorMessage === null ? null : { errorCode: ErrorCode.INVALID_REQUEST, errorMessage };
}

/** Returns the config overrides that this broker would have after the request, or null if the changes are invalid. */
function settingsAfter(
  { config }: BrokerContext,
  { configs }: AlteredResource,
): ReadonlyMap<string, string> | null {
  const changes = configs.flatMap((one) =>
    "configOperation" in one ? [{ name: one.name, operation: one.configOperation, value: one.value }] : []
  );
  // Entries without an operation come from AlterConfigs, which replaces all existing configs.
  if (changes.length < configs.length) return new Map(configs.map(({ name, value }) => [name, value ?? ""]));
  const altered = applyChanges("broker", config.overrides, changes);
  return altered.ok ? altered.settings : null;
}
