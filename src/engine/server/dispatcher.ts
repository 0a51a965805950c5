/** Decodes a request, calls the handler of its API, and encodes the handler's result as a response. */

import type { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { type Loop, runSteps } from "../../common/core/work/runner.ts";
import { isSteps, type Steps } from "../../common/core/work/steps.ts";
import { DiskError } from "../../common/platform/disk.ts";
import { type Codec, codecOf, isFlexible, stepwiseCodecOf } from "../../common/protocol/codec.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { requestHeader } from "../../common/protocol/header.ts";
import { produce, type ProduceRequest } from "../../common/protocol/messages/00_produce.ts";
import { apiVersions } from "../../common/protocol/messages/18_api_versions.ts";
import type { SaslAuthenticateResponse } from "../../common/protocol/messages/36_sasl_authenticate.ts";
import { refusalOf } from "../../common/protocol/refusals.ts";
import type { Api, Decoded, Message } from "../../common/protocol/schema.ts";
import { inRange } from "../../common/protocol/versions.ts";
import {
  type ConnectionInfo,
  type Handler,
  type HandlerTable,
  NO_RESPONSE,
  type RequestContext,
} from "./handlers.ts";

/**
 * The pseudo-version of a raw SASL token. After SaslHandshake v0 (KIP-43), clients send tokens without a request
 * header, and the response is a raw token too.
 */
export const WITHOUT_HEADER = -1;

/** Requests up to this size, in bytes, are decoded without yielding. That takes about a millisecond at most. */
const SYNC_DECODE_BYTES = 65_536;

/** A request whose header has been read and whose handler has been called. */
export interface Dispatched {
  readonly handler: Handler;
  /** The version of the response. */
  readonly version: number;
  readonly correlationId: number;
  readonly result: unknown;
  /** Absent for a raw SASL token, and for an unsupported version of ApiVersions. */
  call?: HandlerCall | undefined;
}

/** The context that the dispatcher needs for one request: its connection, its arrival time and the event loop. */
export interface Origin {
  readonly connection: ConnectionInfo;
  /** The time at which the last byte of the request was read, in monotonic milliseconds. */
  readonly receivedMs: number;
  readonly earlier?: RequestContext["earlier"];
  readonly loop: Loop;
}

/**
 * Decodes the request in `reader` and calls its handler. Throws `DecodeError` when this server cannot handle the
 * request, which closes the connection, as in Kafka.
 */
export function dispatch(
  apis: HandlerTable,
  reader: ByteReader,
  { connection, receivedMs, earlier, loop }: Origin,
): Dispatched {
  // Peeks at the API key, version and correlation id, which have the same position in every header version.
  const { position, remaining: requestBytes } = reader;
  const apiKey = reader.readInt16();
  const apiVersion = reader.readInt16();
  const correlationId = reader.readInt32();
  reader.position = position;
  const handler = apis.get(apiKey);
  if (handler === undefined) throw new DecodeError(`cannot read request: unsupported API key ${apiKey}`);
  if (!inRange(apiVersion, handler.versions)) {
    return refuseVersion(handler, reader, { apiVersion, correlationId });
  }
  const { request } = handler.api;
  reader.refusesLongStrings = true;
  const { clientId } = codecOf(requestHeader, isFlexible(request, apiVersion) ? 2 : 1).decode(reader);
  if (connection.activity !== undefined) connection.activity.clientId = clientId;
  const context: RequestContext = {
    apiVersion,
    correlationId,
    clientId,
    connection,
    receivedMs,
    requestBytes,
    earlier,
  };
  const called: HandlerCall = { handler, context, loop, request: undefined };
  // Any bytes after the end of the request are ignored, as in Kafka. Some clients send them, such as librdkafka 2.2 to
  // 2.16.
  const result = reader.remaining <= SYNC_DECODE_BYTES
    ? callHandler(codecOf(request, apiVersion).decode(reader), called)
    : runWithRequest(decodeAndCall(reader, called), called);
  return { handler, version: apiVersion, correlationId, result, call: called };
}

/** A handler and its arguments. */
export interface HandlerCall {
  readonly handler: Handler;
  /** Undefined until the request is decoded. */
  request: unknown;
  readonly context: RequestContext;
  readonly loop: Loop;
}

/** Decodes a long request in steps, and calls its handler. */
function* decodeAndCall(reader: ByteReader, called: HandlerCall): Steps<unknown> {
  const { handler: { api }, context } = called;
  const body = yield* stepwiseCodecOf(api.request, context.apiVersion).decode(reader);
  // If the connection has closed, the bytes of the request are no longer valid, so the handler is not called.
  return context.connection.closed ? NO_RESPONSE : callHandler(body, called);
}

/** Calls the handler. If it fails, returns an error code in the API's own response, as Kafka does. */
function callHandler(body: unknown, called: HandlerCall): unknown {
  const { handler: { api, handle, overlap }, context, loop } = called;
  called.request = body;
  try {
    let result = handle(body, context);
    if (isSteps(result)) {
      // With `overlap: "same"`, the connection starts its next request only after this generator has finished. The
      // generator's result may be a promise, which can still be pending at that time.
      result = overlap === "same"
        ? runWithRequest(result, called)
        : runSteps(result, { loop, what: api.name });
    }
    return result instanceof Promise
      ? result.catch((error) => errorResponseFor(error, api, body, context))
      : result;
  } catch (error) {
    return errorResponseFor(error, api, body, context);
  }
}

/**
 * Runs a generator that still reads the request from the connection's receive buffer. The connection does not start its
 * next request until the generator has finished.
 */
function runWithRequest(
  steps: Steps<unknown>,
  { handler, context: { connection }, loop }: HandlerCall,
): unknown {
  return runSteps(steps, { loop, what: handler.api.name, hold: () => connection.keepRequest?.() });
}

/**
 * The error response for a failed handler. Rethrows the error if it must close the connection. That includes Produce
 * with acks=0, which has no response.
 */
function errorResponseFor(error: unknown, api: Api, body: unknown, { connection }: RequestContext): unknown {
  const expectsNone = api.key === produce.key && (body as ProduceRequest).acks === 0;
  if (expectsNone || !connection.survives(error, api)) throw error;
  const errorCode = error instanceof DiskError
    ? ErrorCode.KAFKA_STORAGE_ERROR
    : ErrorCode.UNKNOWN_SERVER_ERROR;
  return refusalOf(api, body as Decoded<Message>, { errorCode, errorMessage: null });
}

const SHOWN_ID_LENGTH = 200;

/**
 * Responds to an unsupported version of ApiVersions with a v0 response that lists the supported versions (KIP-511).
 * Throws `DecodeError` for any other API.
 */
function refuseVersion(
  handler: Handler,
  reader: ByteReader,
  { apiVersion, correlationId }: Record<"apiVersion" | "correlationId", number>,
): Dispatched {
  if (handler.api.key !== apiVersions.key) {
    // Version 2 of the header only appends tagged fields.
    const { clientId } = codecOf(requestHeader, 1).decode(reader);
    const name = JSON.stringify((clientId ?? "").slice(0, SHOWN_ID_LENGTH));
    const cause = apiVersion < handler.versions.min
      ? ": the client is too old, or is configured for an old broker version"
      : "";
    throw new DecodeError(
      `cannot read request: unsupported ${handler.api.name} v${apiVersion}; expected ${handler.versions.min} to ` +
        `${handler.versions.max}${cause} (client.id ${name})`,
    );
  }
  const result = {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{
      apiKey: apiVersions.key,
      minVersion: handler.versions.min,
      maxVersion: handler.versions.max,
    }],
  };
  return { handler, version: 0, correlationId, result };
}

/** Appends the response as a frame: length, header, body. */
export function encodeResponse(
  writer: ByteWriter,
  dispatched: Omit<Dispatched, "result">,
  body: unknown,
): void {
  const { handler, version } = dispatched;
  if (version === WITHOUT_HEADER) return writer.writeBytes((body as SaslAuthenticateResponse).authBytes);
  const { response } = handler.api;
  const start = writer.position;
  const startLength = writer.length;
  writeHeader(writer, dispatched);
  (codecOf(response, version) as unknown as Codec<Message>).encode(writer, body as never);
  writer.setInt32(start, writer.length - startLength - 4);
}

/** Like {@link encodeResponse}, in steps, for long responses. The writer must be empty. */
export function* encodeLongResponse(
  writer: ByteWriter,
  dispatched: Omit<Dispatched, "result">,
  body: unknown,
): Generator<void> {
  writeHeader(writer, dispatched);
  const { handler, version } = dispatched;
  yield* stepwiseCodecOf(handler.api.response as Message, version).encode(writer, body as never);
  writer.setInt32(0, writer.length - 4);
}

/** Writes the header, and leaves room for the length before it. */
function writeHeader(
  writer: ByteWriter,
  { handler: { api }, version, correlationId }: Omit<Dispatched, "result">,
): void {
  writer.writeInt32(0);
  writer.writeInt32(correlationId);
  // A flexible header ends in tagged fields; ApiVersions keeps header v0, so that any client can read it.
  if (isFlexible(api.response, version) && api.key !== apiVersions.key) writer.writeUvarint(0);
}
