/**
 * Serves a request with a route: validates the input, calls the handler, and converts errors to error responses (RFC
 * 9457).
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import { charged } from "../../../common/core/work/meter.ts";
import { inOneTurn, runSteps } from "../../../common/core/work/runner.ts";
import { pathOf } from "../origin/url.ts";
import { jsonPieceSteps, jsonText } from "../json.ts";
import { contentTypeOf, JSON_TYPE, parseJson } from "./body/body.ts";
import type { Call } from "../router.ts";
import { MAX_BODY_BYTES, type RestContext } from "./context.ts";
import { type FieldFault, Problem } from "../../admin/problem.ts";
import { loggedProblem, problemResponse } from "../problem_response.ts";
import type { Reply, Route } from "./route.ts";
import { InvalidValue, isOptional, sameName, type Schema, type Shape } from "../../admin/schema.ts";
import type { HttpRequest, HttpResponse } from "../../../common/platform/http_messages.ts";

const NO_STORE = { "content-type": JSON_TYPE, "cache-control": "no-store" };

export async function serve(route: Route, call: Call, rest: RestContext): Promise<HttpResponse> {
  const { request, sender, onDisconnect } = call;
  const { http, user } = rest;
  try {
    rest.checkServing();
    const params = parseParameters(call.params, "path", route.params);
    const query = queryOf(route, request.url);
    const hasBody = route.method !== "GET" && route.method !== "DELETE";
    if (hasBody) checkContentType(route, request);
    const body = hasBody && route.rawBody === undefined ? await readBody(route, call, rest) : undefined;
    const isPreview = route.isDryRun?.(body) || (route.hasPlan && query["plan"]);
    if (!isPreview && route.method !== "GET") sender.demandChange?.();
    // An ignored field such as `dryRun` would delete more than the sender intended.
    if (
      route.method === "DELETE" && /[^\s{}]/.test(await rest.bodies.read(request, MAX_BODY_BYTES, sender))
    ) {
      throw new Problem(400, "a DELETE request takes no body; use the query, such as ?plan=true");
    }
    const what = `${route.method} ${route.path}`;
    const input = { request, sender, onDisconnect, params, query, body };
    const reply = await inOneTurn(http, what, () => route.handle(input, rest));
    if ("headers" in reply) return reply;
    const status = reply.status ?? route.success.status;
    if (status === 204) return new Response(null, { status });
    const pieces = await runSteps(jsonPieceSteps(reply.body), { loop: http, what });
    return http.load.respond(
      [...pieces, "\n"],
      { user, status, headers: NO_STORE },
      () => http.timers.yield(),
    );
  } catch (error) {
    return problemResponse(loggedProblem(error, request, http.logger), pathOf(request.url));
  }
}

/**
 * The response that reports stored records, which is sent even if `http.max.queued.bytes` is used up. The number of
 * records is limited, so it is printed in one step, which is several times faster.
 */
export function receipt<R>({ http, user }: RestContext, status: number, body: R): Reply<R> {
  return http.load.respond([jsonText(body)], { user, status, headers: NO_STORE, isReceipt: true });
}

/**
 * Blocks cross-site requests. A page of another origin can send text/plain and forms without a CORS preflight, but it
 * cannot send JSON that way.
 */
function checkContentType({ rawBody }: Route, request: HttpRequest): void {
  const types = rawBody === undefined ? [JSON_TYPE] : Object.keys(rawBody.contentTypes);
  const type = contentTypeOf(request);
  if (types.includes(type)) return;
  throw new Problem(415, `unsupported content type "${type}"; expected ${types.join(" or ")}`, {
    headers: { accept: types.join(", ") },
  });
}

async function readBody({ body, isBodyOptional }: Route, call: Call, rest: RestContext): Promise<unknown> {
  const text = await rest.bodies.read(call.request, MAX_BODY_BYTES, call.sender);
  if (body === undefined) return undefined;
  return charged(
    rest.http.meter,
    () => readValue(body, text === "" && isBodyOptional ? {} : parseJson(text)),
  );
}

/**
 * Validates `value` against `schema` and returns the result. Throws a {@link Problem} that names the invalid field and
 * the reason.
 */
export function readValue<T>(schema: Schema<T>, value: unknown): T {
  try {
    return schema.read(value);
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    const fault = { at: error.pointer, detail: error.message };
    throw new Problem(422, `invalid body: ${`${fault.at} ${fault.detail}`.trimStart()}`, {
      faults: [fault],
    });
  }
}

/** The texts of parameters by name. A query parameter may have several. */
type Texts = Readonly<Record<string, string | readonly string[]>>;

/** The last valid query of each route. The next request usually has the same one, and parsing it is slow. */
const lastQueries = new Map<Route, { readonly text: string; readonly values: Record<string, unknown> }>();

/** Parses the query of `url`. Other spellings of a parameter's name count as that name. */
function queryOf(route: Route, url: string): Record<string, unknown> {
  const text = url.includes("?") ? url.slice(url.indexOf("?")) : "";
  const last = lastQueries.get(route);
  if (last?.text === text) return last.values;
  const names = Object.keys(route.query ?? {});
  const texts = new Map<string, string[]>();
  for (const [name, value] of new URLSearchParams(text)) {
    addTo(texts, names.includes(name) ? name : sameName(name, names) ?? name, value);
  }
  const values = Object.freeze(parseParameters(Object.fromEntries(texts), "query", route.query));
  lastQueries.set(route, { text, values });
  return values;
}

function parseParameters(texts: Texts, where: string, shape: Shape = {}): Record<string, unknown> {
  const faults: FieldFault[] = [];
  const result: Record<string, unknown> = {};
  for (const name in shape) {
    try {
      result[name] = parameterOf(shape[name]!, texts[name]);
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      faults.push({ at: name, detail: error.message });
    }
  }
  for (const at in texts) {
    if (Object.hasOwn(shape, at)) continue;
    const expected = Object.keys(shape).join(", ");
    faults.push({ at, detail: `is unknown${expected && `; expected ${expected}`}` });
  }
  const first = faults[0];
  if (first) throw new Problem(400, `the ${where} parameter "${first.at}": ${first.detail}`, { faults });
  return result;
}

function parameterOf(schema: Schema<unknown>, texts: Texts[string] | undefined): unknown {
  if (texts === undefined) {
    if (!isOptional(schema)) throw new InvalidValue("is missing");
    return schema.read(undefined);
  }
  if (typeof texts === "string") return schema.parse!(texts);
  if (schema.json["type"] === "array") return texts.flatMap((text) => schema.parse!(text));
  if (texts.length > 1) throw new InvalidValue("is given twice");
  return schema.parse!(texts[0]!);
}

/** The response for an unknown path. */
export function notFound(request: HttpRequest): Response {
  const problem = new Problem(404, "unknown path; /openapi.json describes all routes");
  return problemResponse(problem, pathOf(request.url));
}
