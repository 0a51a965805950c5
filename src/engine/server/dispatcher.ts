/** Decodes a request, calls the handler of its API, and encodes the handler's result as a response. */

import type { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { isPending, Later, type Receiver } from "../../common/core/work/later.ts";
import { type Loop, runSteps } from "../../common/core/work/runner.ts";
import { isSteps, type Steps } from "../../common/core/work/steps.ts";
import { DiskError } from "../../common/platform/disk.ts";
import { stepwiseCodecOf } from "../../common/protocol/codec.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { produce, type ProduceRequest } from "../../common/protocol/messages/00_produce.ts";
import { apiVersions } from "../../common/protocol/messages/18_api_versions.ts";
import type { SaslAuthenticateResponse } from "../../common/protocol/messages/36_sasl_authenticate.ts";
import type { Decoded, Message } from "../../common/protocol/schema.ts";
import {
  type ConnectionInfo,
  type Handler,
  type HandlerTable,
  NO_RESPONSE,
  type RequestContext,
  type Route,
} from "./handlers.ts";
import { refusalOf } from "./refusals.ts";
import type { RequestTimes } from "./stats.ts";

/** Requests up to this size, in bytes, are decoded without yielding. That takes about a millisecond at most. */
const SYNC_DECODE_BYTES = 65_536;

/** The source of requests. A socket connection has one such object, and updates it. */
export interface Origin {
  readonly connection: ConnectionInfo;
  /** The time at which the last byte of the request was read, in monotonic milliseconds. */
  readonly receivedMs: number;
  /** The latest request of the connection that has no response yet, if later ones must wait for it. */
  readonly earlier?: Call | undefined;
  readonly loop: Loop;
  /** Called when a request whose handler has waited has its response. */
  onResponse?(call: Call): void;
  /** Takes the error of such a request, if it must close the connection. */
  fail?(error: unknown): void;
}

/** One request, from its header until its response is written. Its handler sees it as a {@link RequestContext}. */
export class Call implements RequestContext, RequestTimes, Receiver<unknown> {
  readonly route: Route;
  readonly apiVersion: number;
  readonly correlationId: number;
  clientId: string | null = null;
  readonly connection: ConnectionInfo;
  requestBytes = 0;
  earlier: Call | undefined;
  wait: RequestContext["wait"] = undefined;
  /** The decoded body; undefined for a raw SASL token, an unsupported version of ApiVersions, and a push. */
  request: unknown = undefined;
  /** The response, or a promise or `Later` of it. */
  result: unknown = undefined;
  receivedMs: number;
  startedMs: number;
  handledMs: number;
  readyMs: number;
  encodedMs: number;
  /** "long" is a response that is so large that it is encoded on its own and in steps. */
  state: "running" | "ready" | "long" = "running";
  /** The next request in the connection's response queue. */
  next: Call | null = null;
  declare reservation?: NonNullable<RequestContext["reservation"]>;
  readonly #origin: Origin;
  #answered: PromiseWithResolvers<void> | undefined = undefined;

  constructor(route: Route, correlationId: number, origin: Origin) {
    this.route = route;
    this.apiVersion = route.version;
    this.correlationId = correlationId;
    this.connection = origin.connection;
    this.earlier = origin.earlier;
    this.receivedMs =
      this.startedMs =
      this.handledMs =
      this.readyMs =
      this.encodedMs =
        origin.receivedMs;
    this.#origin = origin;
  }

  get handler(): Handler {
    return this.route.handler;
  }

  /** Resolves when the handler has a response. */
  async answered(): Promise<void> {
    if (isPending(this.result)) await (this.#answered ??= Promise.withResolvers()).promise;
  }

  /**
   * Decodes the body and calls the handler. Any bytes after the end of the request are ignored, as in Kafka. Some clients
   * send them, such as librdkafka 2.2 to 2.16.
   */
  run(reader: ByteReader): void {
    try {
      this.result = reader.remaining <= SYNC_DECODE_BYTES
        ? this.#handle(this.route.decode(reader))
        : this.#runWithRequest(this.#decodeAndHandle(reader));
    } catch (error) {
      this.result = this.responseTo(error);
    }
  }

  /** Decodes a long request in steps, and calls its handler. */
  *#decodeAndHandle(reader: ByteReader): Steps<unknown> {
    const body = yield* stepwiseCodecOf(this.handler.api.request, this.apiVersion).decode(reader);
    // If the connection has closed, the bytes of the request are no longer valid, so the handler is not called.
    return this.connection.closed ? NO_RESPONSE : this.#handle(body);
  }

  #handle(body: unknown): unknown {
    const { api, handle, overlap } = this.route.handler;
    this.request = body;
    const result = handle(body, this);
    if (result instanceof Later || !isSteps(result)) return result;
    // With `overlap: "same"`, the connection starts its next request only after this generator has finished. The
    // generator's result can still be pending at that time.
    return overlap === "same"
      ? this.#runWithRequest(result)
      : runSteps(result, { loop: this.#origin.loop, what: api.name });
  }

  /**
   * Runs a generator that still reads the request from the connection's receive buffer. The connection does not start
   * its next request until the generator has finished.
   */
  #runWithRequest(steps: Steps<unknown>): unknown {
    const hold = () => this.connection.keepRequest?.();
    return runSteps(steps, { loop: this.#origin.loop, what: this.handler.api.name, hold });
  }

  /**
   * The response for a failed handler, which has an error code in the API's own format, as in Kafka. Rethrows the error
   * if it must close the connection. That includes Produce with acks=0, which has no response.
   */
  responseTo(error: unknown): unknown {
    const { request, handler: { api } } = this;
    if (request === undefined) throw error;
    const expectsNone = api.key === produce.key && (request as ProduceRequest).acks === 0;
    if (expectsNone || !this.connection.survives(error, api)) throw error;
    const errorCode = error instanceof DiskError
      ? ErrorCode.KAFKA_STORAGE_ERROR
      : ErrorCode.UNKNOWN_SERVER_ERROR;
    return refusalOf(this.handler, request as Decoded<Message>, { errorCode, errorMessage: null });
  }

  onValue(response: unknown): void {
    this.result = response;
    this.#origin.onResponse!(this);
    this.#answered?.resolve();
  }

  onError(error: unknown): void {
    try {
      this.onValue(this.responseTo(error));
    } catch (fatal) {
      this.#origin.fail!(fatal);
    }
  }

  /** Lets go of everything but the times, because the response is encoded or there is none. */
  release(): void {
    this.request =
      this.result =
      this.earlier =
      this.wait =
        undefined;
  }

  /** Appends the response as a frame: length, header, body. */
  encodeResponse(writer: ByteWriter, body: unknown): void {
    const { route } = this;
    if (route.isRaw) return writer.writeBytes((body as SaslAuthenticateResponse).authBytes);
    const start = writer.position;
    const startLength = writer.length;
    this.#writeHeader(writer);
    route.encode(writer, body);
    writer.setInt32(start, writer.length - startLength - 4);
  }

  /** Like {@link encodeResponse}, in steps, for long responses. The writer must be empty. */
  *encodeLongResponse(writer: ByteWriter, body: unknown): Generator<void> {
    this.#writeHeader(writer);
    yield* stepwiseCodecOf(this.handler.api.response as Message, this.apiVersion).encode(
      writer,
      body as never,
    );
    writer.setInt32(0, writer.length - 4);
  }

  /** Writes the header, and leaves room for the length before it. */
  #writeHeader(writer: ByteWriter): void {
    writer.setInt32(writer.reserve(8) + 4, this.correlationId);
    if (this.route.hasResponseTags) writer.writeInt8(0);
  }
}

/**
 * Reads the header of the request in `reader` and runs the request. Throws `DecodeError` when this server cannot handle
 * it, which closes the connection, as in Kafka.
 */
export function dispatch(apis: HandlerTable, reader: ByteReader, origin: Origin): Call {
  const requestBytes = reader.remaining;
  const apiKey = reader.readInt16();
  const apiVersion = reader.readInt16();
  const correlationId = reader.readInt32();
  const route = apis.route(apiKey, apiVersion);
  if (route === undefined) {
    return refuseUnsupported(apis, reader, { apiKey, apiVersion, correlationId, origin });
  }
  const call = new Call(route, correlationId, origin);
  const { activity } = origin.connection;
  reader.refusesLongStrings = true;
  call.requestBytes = requestBytes;
  // The client id is never a compact string.
  call.clientId = reader.readNullableString(activity?.clientId);
  if (route.hasRequestTags) reader.skipTaggedFields();
  if (activity !== undefined) activity.clientId = call.clientId;
  call.run(reader);
  return call;
}

const SHOWN_ID_LENGTH = 200;

/**
 * Responds to an unsupported version of ApiVersions with a v0 response that lists the supported versions (KIP-511).
 * Throws `DecodeError` for any other API.
 */
function refuseUnsupported(
  apis: HandlerTable,
  reader: ByteReader,
  { apiKey, apiVersion, correlationId, origin }:
    & Record<"apiKey" | "apiVersion" | "correlationId", number>
    & { readonly origin: Origin },
): Call {
  const handler = apis.get(apiKey);
  if (handler === undefined) throw new DecodeError(`cannot read request: unsupported API key ${apiKey}`);
  const { api, versions: { min, max } } = handler;
  if (apiKey !== apiVersions.key) {
    const name = JSON.stringify((reader.readNullableString() ?? "").slice(0, SHOWN_ID_LENGTH));
    const cause = apiVersion < min
      ? ": the client is too old, or is configured for an old broker version"
      : "";
    throw new DecodeError(
      `cannot read request: unsupported ${api.name} v${apiVersion}; expected ${min} to ${max}${cause} ` +
        `(client.id ${name})`,
    );
  }
  const call = new Call(apis.route(apiKey, 0)!, correlationId, origin);
  call.result = {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey, minVersion: min, maxVersion: max }],
  };
  return call;
}
