/** Answers a request with a route: validates the input, calls the handler, and converts errors to problems. */

import { messageOf } from "../../core/errors.ts";
import { inOneTurn, type Loop, runSteps } from "../../core/runner.ts";
import { pathOf } from "../origin/url.ts";
import { jsonPieceSteps } from "../json.ts";
import type { HttpLoad } from "../load.ts";
import { contentTypeOf, parseJson } from "./body.ts";
import { anybody, type Sender } from "../sender.ts";
import { MAX_BODY_BYTES } from "./context.ts";
import type { RestContext } from "./context.ts";
import { type FieldFault, Problem, problemOf, problemResponse } from "./problem.ts";
import type { Method, Reply, Route } from "./route.ts";
import { InvalidValue, isOptional, sameName, type Schema, type Shape } from "../../admin/schema.ts";

const JSON_TYPE = "application/json";
const NO_STORE = { "content-type": JSON_TYPE, "cache-control": "no-store" };

/** Answers requests with one route. `params` are the parts of the path, decoded. */
export class RouteServer {
  readonly #route: Route;
  readonly #rest: RestContext;

  constructor(route: Route, rest: RestContext) {
    this.#route = route;
    this.#rest = rest;
  }

  async answer(
    request: Request,
    params: Readonly<Record<string, string>>,
    sender: Sender = anybody,
  ): Promise<Response> {
    try {
      this.#rest.checkServing();
      return await this.#run(request, params, sender);
    } catch (error) {
      return problemAnswer(this.#rest, this.#route.operationId, error, request.url);
    }
  }

  async #run(
    request: Request,
    params: Readonly<Record<string, string>>,
    sender: Sender,
  ): Promise<Response> {
    const route = this.#route;
    const input = {
      request,
      sender,
      params: readTexts(route.params ?? {}, params, "path"),
      query: readTexts(route.query ?? {}, queryOf(request.url), "query"),
      body: await this.#readBody(request),
    };
    const { http } = this.#rest;
    const what = `${route.method} ${route.path}`;
    const reply = await inOneTurn(http, what, () => route.handle(input, this.#rest));
    return await responseOf(route, reply, { loop: http, what, load: http.load });
  }

  async #readBody(request: Request): Promise<unknown> {
    const { body, rawBody, method } = this.#route;
    if (method === "GET" || method === "DELETE") return undefined;
    const types = rawBody === undefined ? [JSON_TYPE] : Object.keys(rawBody.contentTypes);
    const type = contentTypeOf(request);
    // A page of another origin can send text/plain and forms without asking; it cannot send JSON (CORS).
    if (!types.includes(type)) {
      throw new Problem(415, `"${type}" is not what this takes; wanted ${types.join(" or ")}`, {
        headers: { accept: types.join(", ") },
      });
    }
    if (rawBody !== undefined) return undefined;
    const text = await this.#rest.bodies.read(request, MAX_BODY_BYTES);
    if (body === undefined) return undefined;
    return readValue(body, text === "" && this.#route.isBodyOptional === true ? {} : parseJson(text));
  }
}

/** The response for an error; errors that are our fault are logged. */
export function problemAnswer(rest: RestContext, operation: string, error: unknown, url: string): Response {
  const problem = problemOf(error);
  if (problem.status === 500) {
    const stack = error instanceof Error ? error.stack : undefined;
    rest.http.logger.error("a REST request failed", { operation, error: messageOf(error), stack });
  }
  return problemResponse(problem, pathOf(url));
}

/** The validated body. Throws a {@link Problem} with the place and the reason. */
export function readValue<T>(schema: Schema<T>, value: unknown): T {
  try {
    return schema.read(value);
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    const fault = { at: error.pointer, detail: error.message };
    throw new Problem(422, `the body is not as it must be: ${`${fault.at} ${fault.detail}`.trimStart()}`, {
      faults: [fault],
    });
  }
}

function queryOf(url: string): Readonly<Record<string, string>> {
  const at = url.indexOf("?");
  if (at < 0) return {};
  const found: Record<string, string> = Object.create(null);
  for (const [name, value] of new URLSearchParams(url.slice(at + 1))) {
    if (name in found) throw new Problem(400, `the parameter "${name}" is there twice`);
    found[name] = value;
  }
  return found;
}

function readTexts(
  shape: Shape,
  given: Readonly<Record<string, string>>,
  where: "path" | "query",
): Record<string, unknown> {
  const names = Object.keys(shape);
  const texts: Record<string, string> = Object.create(null);
  const unknown: string[] = [];
  for (const [name, text] of Object.entries(given)) {
    const known = names.includes(name) ? name : sameName(name, names);
    if (known === undefined || (known !== name && known in given)) unknown.push(name);
    else texts[known] = text;
  }
  const faults: FieldFault[] = [];
  const result: Record<string, unknown> = {};
  for (const [name, schema] of Object.entries(shape)) {
    try {
      const text = texts[name];
      result[name] = text === undefined ? missing(schema) : schema.parse!(text);
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      faults.push({ at: name, detail: error.message });
    }
  }
  const wanted = names.length === 0 ? "" : `; wanted ${names.join(", ")}`;
  for (const name of unknown) faults.push({ at: name, detail: `is not known here${wanted}` });
  if (faults.length > 0) {
    const [first] = faults;
    throw new Problem(400, `the ${where} parameter "${first!.at}": ${first!.detail}`, { faults });
  }
  return result;
}

function missing(schema: Schema<unknown>): unknown {
  if (!isOptional(schema)) throw new InvalidValue("is missing");
  return schema.read(undefined);
}

async function responseOf(
  { success }: Route,
  reply: Reply<unknown>,
  { load, ...work }: { readonly loop: Loop; readonly what: string; readonly load: HttpLoad },
): Promise<Response> {
  if (reply instanceof Response) return reply;
  const status = reply.status ?? success.status;
  if (status === 204) return new Response(null, { status });
  return load.answer([...await runSteps(jsonPieceSteps(reply.body as object), work), "\n"], {
    status,
    headers: NO_STORE,
  }, () => work.loop.timers.yield());
}

/** The response for a method that the path does not support. */
export function otherMethod(request: Request, allowed: readonly Method[]): Response {
  const detail = `${request.method} does nothing here; wanted ${allowed.join(" or ")}`;
  const problem = new Problem(405, detail, { headers: { allow: allowed.join(", ") } });
  return problemResponse(problem, pathOf(request.url));
}

/** The response for an unknown path. */
export function notFound(request: Request): Response {
  const problem = new Problem(404, "there is nothing here; /openapi.json describes what there is");
  return problemResponse(problem, pathOf(request.url));
}
