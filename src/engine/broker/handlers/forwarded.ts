/**
 * Forwards the requests that only the controller can handle, so that clients need not find the controller (KIP-590). A
 * request keeps its API version. A request for many topics is split into several smaller requests.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deleteTopics } from "../../../common/protocol/messages/20_delete_topics.ts";
import { forwardedApis } from "../../../common/protocol/messages/forwarded.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import { type Handler, handler, type RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { forwardToController, joined, partsOf, withinReach } from "../controller_link/forwarding.ts";
import { checkedConfigs, configsRequest } from "./config_checks.ts";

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
