/**
 * Serves a request with a route: validates the input, calls the handler, and converts errors to error responses (RFC
 * 9457).
 */

import { messageOf } from "../../../common/core/errors.ts";
import { addTo } from "../../../common/core/collections/lists.ts";
import { charged } from "../../../common/core/work/meter.ts";
import { inOneTurn, type Loop, runSteps } from "../../../common/core/work/runner.ts";
import { pathOf } from "../origin/url.ts";
import { jsonPieceSteps } from "../json.ts";
import type { HttpLoad } from "../load.ts";
import { contentTypeOf, parseJson } from "./body/body.ts";
import type { Call } from "../router.ts";
import type { Sender } from "../sender.ts";
import { MAX_BODY_BYTES, type RestContext } from "./context.ts";
import { type FieldFault, Problem, problemOf } from "../../admin/problem.ts";
import { problemResponse } from "../problem_response.ts";
import type { Reply, Route } from "./route.ts";
import { InvalidValue, isOptional, sameName, type Schema, type Shape } from "../../admin/schema.ts";
import type { HttpRequest } from "../../../common/platform/http_messages.ts";

const JSON_TYPE = "application/json";
const NO_STORE = { "content-type": JSON_TYPE, "cache-control": "no-store" };

/** Serves the requests of one route. */
export class RouteServer {
  readonly #route: Route;
  readonly #rest: RestContext;

  constructor(route: Route, rest: RestContext) {
    this.#route = route;
    this.#rest = rest;
  }

  async handle(call: Call): Promise<Response> {
    try {
      this.#rest.checkServing();
      return await this.#run(call);
    } catch (error) {
      return errorResponse(this.#rest, this.#route.operationId, error, call.request.url);
    }
  }

  async #run({ request, params, sender, onDisconnect }: Call): Promise<Response> {
    const route = this.#route;
    const input = {
      request,
      sender,
      onDisconnect,
      params: parseParameters(
        route.params ?? {},
        new Map(Object.entries(params).map(([name, text]) => [name, [text]])),
        "path",
      ),
      query: parseParameters(route.query ?? {}, queryOf(request.url), "query"),
      body: await this.#readBody(request, sender),
    };
    const isPreview = route.isDryRun?.(input.body) || (route.hasPlan && input.query["plan"]);
    if (!isPreview && route.method !== "GET") sender.demandChange?.();
    if (route.method === "DELETE") {
      // An ignored field such as `dryRun` would delete more than the sender intended.
      const text = await this.#rest.bodies.read(request, MAX_BODY_BYTES, sender);
      if (/[^\s{}]/.test(text)) {
        throw new Problem(400, "a DELETE request takes no body; use the query, such as ?plan=true");
      }
    }
    const { http } = this.#rest;
    const what = `${route.method} ${route.path}`;
    const reply = await inOneTurn(http, what, () => route.handle(input, this.#rest));
    return await responseOf(route, reply, { loop: http, what, load: http.load, user: this.#rest.user });
  }

  async #readBody(request: HttpRequest, sender: Sender): Promise<unknown> {
    const { body, rawBody, method } = this.#route;
    if (method === "GET" || method === "DELETE") return undefined;
    const types = rawBody === undefined ? [JSON_TYPE] : Object.keys(rawBody.contentTypes);
    const type = contentTypeOf(request);
    // Checks the content type, to block cross-site requests. A page of another origin can send text/plain and forms
    // without a CORS preflight, but it cannot send JSON that way.
    if (!types.includes(type)) {
      throw new Problem(415, `unsupported content type "${type}"; expected ${types.join(" or ")}`, {
        headers: { accept: types.join(", ") },
      });
    }
    if (rawBody !== undefined) return undefined;
    const text = await this.#rest.bodies.read(request, MAX_BODY_BYTES, sender);
    if (body === undefined) return undefined;
    const isOmitted = text === "" && this.#route.isBodyOptional === true;
    return charged(this.#rest.http.meter, () => readValue(body, isOmitted ? {} : parseJson(text)));
  }
}

/** Builds the response for an error. Logs internal errors (status 500). */
export function errorResponse(rest: RestContext, operation: string, error: unknown, url: string): Response {
  const problem = problemOf(error);
  if (problem.status === 500) {
    const stack = error instanceof Error ? error.stack : undefined;
    rest.http.logger.error("a REST request failed", { operation, error: messageOf(error), stack });
  }
  return problemResponse(problem, pathOf(url));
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

/** Parses the query string of `url` into a list of values for each parameter. */
function queryOf(url: string): Texts {
  const at = url.indexOf("?");
  const found = new Map<string, string[]>();
  if (at >= 0) {
    for (const [name, value] of new URLSearchParams(url.slice(at + 1))) {
      addTo(found, name, value);
    }
  }
  return found;
}

type Texts = ReadonlyMap<string, readonly string[]>;

function parseParameters(shape: Shape, given: Texts, where: "path" | "query"): Record<string, unknown> {
  const names = Object.keys(shape);
  const texts = new Map<string, readonly string[]>();
  const unknown: string[] = [];
  for (const [name, values] of given) {
    const known = names.includes(name) ? name : sameName(name, names);
    if (known === undefined || (known !== name && given.has(known))) unknown.push(name);
    else texts.set(known, values);
  }
  const faults: FieldFault[] = [];
  const result: Record<string, unknown> = {};
  for (const [name, schema] of Object.entries(shape)) {
    try {
      result[name] = parameterOf(schema, texts.get(name));
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      faults.push({ at: name, detail: error.message });
    }
  }
  const expected = names.length === 0 ? "" : `; expected ${names.join(", ")}`;
  for (const name of unknown) faults.push({ at: name, detail: `is unknown${expected}` });
  if (faults.length > 0) {
    const [first] = faults;
    throw new Problem(400, `the ${where} parameter "${first!.at}": ${first!.detail}`, { faults });
  }
  return result;
}

function parameterOf(schema: Schema<unknown>, texts: readonly string[] | undefined): unknown {
  if (texts === undefined) return missing(schema);
  if (schema.json["type"] === "array") return texts.flatMap((text) => schema.parse!(text));
  if (texts.length > 1) throw new InvalidValue("is given twice");
  return schema.parse!(texts[0]!);
}

function missing(schema: Schema<unknown>): unknown {
  if (!isOptional(schema)) throw new InvalidValue("is missing");
  return schema.read(undefined);
}

async function responseOf(
  { success, storesRecords = false }: Route,
  reply: Reply<unknown>,
  { load, user, ...work }: {
    readonly loop: Loop;
    readonly what: string;
    readonly load: HttpLoad;
    readonly user: string;
  },
): Promise<Response> {
  if (reply instanceof Response) return reply;
  const status = reply.status ?? success.status;
  if (status === 204) return new Response(null, { status });
  return load.respond([...await runSteps(jsonPieceSteps(reply.body as object), work), "\n"], {
    user,
    status,
    headers: NO_STORE,
    isReceipt: storesRecords,
  }, () => work.loop.timers.yield());
}

/** The response for an unknown path. */
export function notFound(request: HttpRequest): Response {
  const problem = new Problem(404, "unknown path; /openapi.json describes all routes");
  return problemResponse(problem, pathOf(request.url));
}
