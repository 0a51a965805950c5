/**
 * The fast path for the most frequent request: a produce request with a small, uncompressed JSON body of one or more
 * records, and no query parameter but `acks`. It skips the router, but not authentication or ACLs. All other requests
 * take the normal route, which gives the same responses.
 */

import type { App } from "../../../app.ts";
import { jsonResponse } from "../../../json.ts";
import type { UserContexts } from "../../user_contexts.ts";
import { errorResponse } from "../../serve.ts";
import { type AcksName, acksNames, type ProduceTarget } from "./producers.ts";
import { produceAll } from "./produce.ts";
import { recordsOf } from "./read_records.ts";
import type { Destination } from "./schema_writer.ts";
import type { HttpRequest, HttpResponse } from "../../../../../common/platform/http_messages.ts";

const PREFIX = "/topics/";
const SUFFIX = "/produce";
/** The largest body that takes the fast path. For a larger body, the routing is only a small part of the cost. */
const MAX_BYTES = 16_384;
const NAME = /^[a-zA-Z0-9._-]{1,249}$/;

const acksByQuery: ReadonlyMap<string, AcksName> = new Map([
  ["", "all"],
  ...acksNames.map((acks) => [`?acks=${acks}`, acks] as const),
]);

/**
 * Parses the topic and acks setting from a produce URL. Returns null for other URLs, and for URLs with additional
 * parameters.
 */
export function produceTarget(url: string): ProduceTarget | null {
  const queryAt = url.indexOf("?");
  const end = queryAt < 0 ? url.length : queryAt;
  if (!url.endsWith(SUFFIX, end)) return null;
  const from = url.indexOf("/", url.indexOf("//") + 2);
  const acks = acksByQuery.get(url.slice(end));
  if (acks === undefined || !url.startsWith(PREFIX, from)) return null;
  const topic = url.slice(from + PREFIX.length, end - SUFFIX.length);
  return NAME.test(topic) ? { topic, acks } : null;
}

/** Creates the fast-path handler. The handler returns null for a request that must take the normal route. */
export function quickProduce(
  contexts: UserContexts,
): NonNullable<App["quick"]> {
  return (request, sender) => {
    if (request.method !== "POST") return null;
    const { url, headers } = request;
    const target = produceTarget(url);
    if (target === null || headers.get("content-type") !== "application/json") return null;
    const length = headers.get("content-length");
    if (length === null || Number(length) > MAX_BYTES || headers.has("content-encoding")) return null;
    return contexts.use(
      sender,
      (rest) => handleProduce(request, target, { rest, sender, topic: target.topic }),
    );
  };
}

async function handleProduce(
  request: HttpRequest,
  target: ProduceTarget,
  to: Destination,
): Promise<HttpResponse> {
  const { rest } = to;
  try {
    rest.checkServing();
    const text = await rest.bodies.read(request, MAX_BYTES, to.sender);
    const read = recordsOf(text, to);
    const records = read instanceof Promise ? await read : read;
    const { status, body } = await produceAll(rest, {
      topic: target.topic,
      acks: target.acks,
      sender: to.sender,
    }, records);
    return jsonResponse(body, status);
  } catch (error) {
    return errorResponse(rest, "produce", error, request.url);
  }
}
