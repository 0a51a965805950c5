/**
 * Forwards the requests that only the controller can handle, so that clients need not find the controller (KIP-590). A
 * request keeps its API version. A request for many topics is split into several smaller requests.
 */

import { applyChanges } from "../../../common/config/changes/alter.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deleteTopics } from "../../../common/protocol/messages/20_delete_topics.ts";
import { alterConfigs } from "../../../common/protocol/messages/33_alter_configs.ts";
import { incrementalAlterConfigs } from "../../../common/protocol/messages/44_incremental_alter_configs.ts";
import { forwardedApis } from "../../../common/protocol/messages/forwarded.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import { configsError } from "../../server/access/config_access.ts";
import { type Handler, handler, type RequestContext } from "../../server/handlers.ts";
import {
  type AlteredResource,
  type AlterRequest,
  type AlterResponse,
  type Verdict,
  withVerdicts,
} from "../../server/shared_apis/config_verdicts.ts";
import { loggersVerdict } from "../../server/shared_apis/loggers.ts";
import type { BrokerContext } from "../context.ts";
import { forwardToController, joined, partsOf, withinReach } from "../controller_link/forwarding.ts";

/** The error for topics above the limit of one request. The message is the same as the controller's. */
const TOO_MANY = {
  errorCode: ErrorCode.POLICY_VIOLATION,
  errorMessage: "Excessively large number of partitions per request.",
};

export function forwardedHandlers(broker: BrokerContext): Handler[] {
  const cutting = {
    get defaultPartitions() {
      return broker.config.get("num.partitions");
    },
    nameOf: (topicId: string) => broker.metadata.topicById(topicId as Uuid)?.name,
  };
  const forward = <A extends Api>(api: A): Handler =>
    handler(api, async (request, context) => {
      // Only config requests are validated asynchronously before they are forwarded. Any other request must be
      // forwarded before the first `await`, because its fields may point into a network buffer that is invalid after an
      // `await`.
      const configs = configsRequest(api, request);
      if (configs !== null) {
        const response = await checkedConfigs(broker, { request: configs, context }, async (checked) => {
          return await askController(broker, api, checked as never, context) as never;
        });
        await broker.metadata.whenCaughtUp();
        return response as never;
      }
      const responses: Encodable<A["response"]>[] = [];
      const [within, beyond] = withinReach(api, request);
      for (const part of partsOf(api, within, cutting)) {
        if (responses.length > 0) {
          // A large request is split into smaller requests. Each is sent only after the previous one is applied, so
          // that requests of other clients can run in between.
          await broker.metadata.whenCaughtUp();
          // Yields to the event loop. If the controller runs in this process, all pieces of a split request could
          // otherwise run in one iteration and block other work.
          await broker.platform.timers.yield();
        }
        responses.push(await askController(broker, api, part, context));
      }
      if (beyond !== null) {
        responses.push(broker.apis.refusalOf(api, beyond, TOO_MANY) as Encodable<A["response"]>);
      }
      // Waits until this broker has applied the change, because the client's next request may ask this broker for the
      // new data.
      await broker.metadata.whenCaughtUp();
      if (api.key === deleteTopics.key) await broker.keptTopics.whenNoted();
      return joined(responses as object[]) as Encodable<A["response"]>;
    }, { refusal: broker.apis.get(api).refusal });
  return forwardedApis.map(forward);
}

export async function askController<A extends Api>(
  broker: BrokerContext,
  api: A,
  request: Decoded<A["request"]>,
  context: RequestContext,
): Promise<Encodable<A["response"]>> {
  try {
    return await forwardToController(broker, api, { request, context }) as Encodable<A["response"]>;
  } catch (error) {
    const errorMessage = messageOf(error);
    // The client gets the error, and the node warns by itself if the controller stays away.
    broker.logger.debug("the controller did not respond", { api: api.name, reason: errorMessage });
    return broker.apis.refusalOf(api, request, { errorCode: ErrorCode.REQUEST_TIMED_OUT, errorMessage });
  }
}

// Checks the parts of a config change that a controller cannot check for this broker:
// - Files must be readable.
// - Addresses must be free.
// - Logger levels must be valid.
//
// As in Kafka, each resource of a request is accepted or rejected separately. A client sees the reason for a rejection
// only if it has permission to change the resource.

/** Returns `request` if it is an AlterConfigs or IncrementalAlterConfigs request, otherwise null. */
function configsRequest(api: Api, request: unknown): AlterRequest | null {
  return api.key === alterConfigs.key || api.key === incrementalAlterConfigs.key
    ? request as AlterRequest
    : null;
}

/**
 * Checks a config change on this broker, and then calls `ask` to forward it to the controller.
 *
 * Logger changes and resources that fail the check are not forwarded. This broker responds to them itself.
 */
async function checkedConfigs(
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
  if (resourceType !== ConfigResourceType.BROKER || resourceName !== String(broker.nodeId)) return null;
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
