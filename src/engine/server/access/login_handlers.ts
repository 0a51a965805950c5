/**
 * The SaslHandshake (17) and SaslAuthenticate (36) handlers of all listeners. When no authentication is expected, they
 * return ILLEGAL_SASL_STATE, as in Kafka.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { saslHandshake } from "../../../common/protocol/messages/17_sasl_handshake.ts";
import {
  saslAuthenticate,
  type SaslAuthenticateResponse,
} from "../../../common/protocol/messages/36_sasl_authenticate.ts";
import { type Handler, handler } from "../handlers.ts";

/** The error response to a SaslAuthenticate request that arrives when no authentication is in progress. */
export const UNASKED: SaslAuthenticateResponse = {
  errorCode: ErrorCode.ILLEGAL_SASL_STATE,
  errorMessage: "SaslAuthenticate request received after successful authentication",
  authBytes: new Uint8Array(0),
};

/** Both handlers delegate to `gate`, the connection's SASL state machine. It is null on a listener without SASL. */
export const loginHandlers: readonly Handler[] = [
  handler(
    saslHandshake,
    (request, context) =>
      context.connection.gate?.handshake(request, context) ??
        { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] },
  ),
  handler(
    saslAuthenticate,
    ({ authBytes }, { connection, receivedMs }) =>
      connection.gate?.authenticate(authBytes, receivedMs) ?? UNASKED,
  ),
];
