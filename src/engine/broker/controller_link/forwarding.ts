/**
 * Forwards requests of clients to the controller, with the client's principal and address (KIP-590). The cluster's own
 * requests are sent unchanged, so that the controller charges them to no user.
 */

import type { ClientConnection } from "../../../client/connection/connection.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { codecOf, isFlexible } from "../../../common/protocol/codec.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { requestHeader } from "../../../common/protocol/header.ts";
import { envelope } from "../../../common/protocol/messages/58_envelope.ts";
import { refusalOf } from "../../../common/protocol/refusals.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import type { Access } from "../../server/access/access.ts";
import { isClusterWork } from "../../server/limits/cluster_work.ts";
import { describeClient } from "../../server/access/forwarded_client.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { ControllerChannel } from "./controller_channel.ts";

export interface ForwardingParts {
  readonly access: Access;
  readonly config: BrokerConfig;
  readonly channel: ControllerChannel;
}

/** A request gives up after this share of its time if no controller is active, so that its sender learns the reason. */
const LEADERLESS_SHARE = 0.9;

/** A client request to forward, with the context that identifies its sender. */
export interface Forwarded<A extends Api> {
  readonly request: Decoded<A["request"]>;
  readonly context: RequestContext;
}

/**
 * Forwards a request to the active controller and resolves with the response. Rejects with `NetworkError` on timeout.
 */
export function forwardToController<A extends Api>(
  { channel, config }: ForwardingParts,
  api: A,
  { request, context }: Forwarded<A>,
): Promise<Decoded<A["response"]>> {
  // A decoded message is always encodable, but the compiler cannot prove that for a generic A.
  const body = request as Encodable<A["request"]>;
  const version = context.apiVersion;
  const times = timesOf(request as object, config.get("request.timeout.ms"));
  if (isClusterWork(context.connection)) return channel.send(api, body, { version, ...times });
  return channel.ask(
    api.name,
    (connection, timeoutMs) => sendEnvelope(connection, api, { body, context, timeoutMs }),
    times,
  );
}

/**
 * Returns the timeouts of a forwarded request. Retries end shortly before the request's own timeout, or before
 * `defaultMs` if it has none. An attempt in flight may take the longer of the two.
 */
function timesOf({ timeoutMs = 0 }: { readonly timeoutMs?: number }, defaultMs: number) {
  const allowedMs = timeoutMs > 0 ? timeoutMs : defaultMs;
  return { timeoutMs: Math.max(allowedMs, defaultMs), leaderTimeoutMs: LEADERLESS_SHARE * allowedMs };
}

async function sendEnvelope<A extends Api>(
  connection: ClientConnection,
  api: A,
  { body, context, timeoutMs }: {
    readonly body: Encodable<A["request"]>;
    readonly context: RequestContext;
    readonly timeoutMs: number;
  },
): Promise<Decoded<A["response"]>> {
  const { apiVersion, correlationId, clientId } = context;
  const writer = new ByteWriter(512);
  codecOf(requestHeader, isFlexible(api.request, apiVersion) ? 2 : 1).encode(writer, {
    requestApiKey: api.key,
    requestApiVersion: apiVersion,
    correlationId,
    clientId,
  });
  codecOf(api.request, apiVersion).encode(writer, body as never);
  const { errorCode, responseData } = await connection.send(envelope, {
    requestData: writer.written,
    ...describeClient(context.connection),
  }, { timeoutMs });
  // Passes NOT_CONTROLLER on as if it were the response. The caller then retries with another controller.
  if (errorCode === ErrorCode.NOT_CONTROLLER) return { errorCode } as unknown as Decoded<A["response"]>;
  if (responseData === null) {
    const reason = `The controller rejects forwarded requests from this broker: ${
      errorInfo(errorCode).name
    }.`;
    const error = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: reason };
    return refusalOf(api, body as Decoded<A["request"]>, error) as Decoded<A["response"]>;
  }
  const reader = new ByteReader(responseData);
  reader.readInt32();
  if (isFlexible(api.response, apiVersion)) reader.skipTaggedFields();
  return codecOf(api.response, apiVersion).decode(reader) as Decoded<A["response"]>;
}
