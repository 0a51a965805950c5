/** The only API of a listener whose node cannot serve yet: ApiVersions, which tells the reason. */

import type { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { apiVersions } from "../../../common/protocol/messages/18_api_versions.ts";
import { handler, HandlerTable } from "../handlers.ts";

/**
 * Kafka's response has no field for a reason, and some clients take an error code in it for a very old broker. So only
 * a client that asks for the reason gets a response. The others get no response, and wait until they time out or the
 * server closes the connection.
 */
export function unavailableApis(unavailableReason: string): HandlerTable {
  const response = { errorCode: ErrorCode.BROKER_NOT_AVAILABLE, apiKeys: [], unavailableReason };
  return new HandlerTable([
    handler(apiVersions, ({ acceptsReason }) => acceptsReason ? response : new Promise<never>(() => {})),
  ]);
}

export function isApiVersions(frame: ByteReader): boolean {
  const { position } = frame;
  const apiKey = frame.readInt16();
  frame.position = position;
  return apiKey === apiVersions.key;
}
