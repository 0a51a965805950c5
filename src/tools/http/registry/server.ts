/** Serves schema registry requests with the same content types and error codes as Confluent's registry. */

import { changeOptionsOf } from "./permissions.ts";
import { EventLog } from "../../../common/core/event_log.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { codeOfStatus, refusals, RegistryError } from "../../registry/errors.ts";
import type { Registry } from "../../registry/registry.ts";
import { parseSubject, subjectText } from "../../registry/subjects.ts";
import { SchemaError } from "../../../common/schemas/schema.ts";
import { principalText } from "../../../common/security/principal.ts";
import type { HttpContext } from "../context.ts";
import { pathOf } from "../origin/url.ts";
import { jsonPieceSteps } from "../json.ts";
import { BodyReader, contentTypeOf, parseJson } from "../rest/body/body.ts";
import { loggedProblem } from "../problem_response.ts";
import type { Call } from "../router.ts";
import { identityOf, type Sender, userOf } from "../sender.ts";
import { inContext } from "./context_path.ts";
import { matchRegistryRoute } from "./routes/routes.ts";
import { asksForPlan, handlePlanned } from "./plans.ts";
import { type RegistryApi } from "../../admin/schemas/registry_api.ts";
import { charged, inAccount } from "../../../common/core/work/meter.ts";
import { printExact } from "../../../common/core/text/exact_json.ts";
import {
  fetchResponseOf,
  type HttpRequest,
  type HttpResponse,
} from "../../../common/platform/http_messages.ts";

/** The content types that are accepted and returned; the first is the default. */
const TYPES = [
  "application/vnd.schemaregistry.v1+json",
  "application/vnd.schemaregistry+json",
  "application/json",
] as const;
const ACCEPTED_TYPES: readonly string[] = [...TYPES, "application/octet-stream", ""];

/** Clients routinely look for the settings of a subject, which most subjects do not have. */
const SETTINGS_PATH = /^\/+(contexts\/[^/]+\/+)?(config|mode)\b/;

export class RegistryServer {
  readonly #http: HttpContext;
  readonly #bodies: BodyReader;
  readonly #refusals: EventLog;

  constructor(http: HttpContext) {
    this.#http = http;
    this.#refusals = new EventLog(http, { linesPerSubject: 1 });
    this.#bodies = new BodyReader(http);
    http.stopping.addEventListener("abort", () => this.#bodies.close());
  }

  /** `isStep` marks the lookups and changes of a plan. Only the outcome of the whole plan is logged. */
  async handle(request: HttpRequest, sender: Sender, { isStep = false } = {}): Promise<HttpResponse> {
    const http = this.#http;
    const meter = http.meterOf?.(identityOf(sender));
    const type = typeFor(request.headers.get("accept"));
    const reply = async (value: unknown, status: number) => {
      const pieces = await runSteps(jsonPieceSteps(value as object), {
        loop: { ...http, meter },
        what: "answering for the schema registry",
      });
      return http.load.respond(pieces, {
        user: userOf(sender),
        status,
        headers: { "content-type": type ?? TYPES[0] },
      });
    };
    try {
      if (type === null) throw new RegistryError(406, "HTTP 406 Not Acceptable");
      const result = await inAccount(meter, () => this.#run(request, sender));
      if (!(result instanceof Response)) return await reply(result, 200);
      result.headers.set("content-type", type);
      return result;
    } catch (error) {
      const { code, message } = this.#refusalOf(error, request);
      const status = Number(String(code).slice(0, 3));
      // The authorizer logs a denial, and an internal failure is logged as an error.
      if (!isStep && status < 500 && status !== 403) this.#logRefusal(request, sender, { code, message });
      return await reply({ error_code: code, message }, status);
    }
  }

  #logRefusal(
    { method, url }: HttpRequest,
    { client }: Sender,
    { code, message }: Pick<RegistryError, "code" | "message">,
  ): void {
    const path = pathOf(url);
    if (method === "GET" && SETTINGS_PATH.test(path)) return;
    this.#refusals.info(
      "the schema registry refused a request",
      {
        method,
        path,
        error: code,
        reason: message,
        host: client?.remote.host,
        user: client && principalText(client.principal),
      },
      { subject: `${method} ${path} ${code}` },
    );
  }

  async #run(request: HttpRequest, sender: Sender): Promise<unknown> {
    const { method, headers } = request;
    // Collapses repeated slashes, because clients join paths from parts that may already contain slashes.
    const asked = pathOf(request.url).replace(/\/{2,}/g, "/");
    const { path, query } = inContext(asked, new URL(request.url).searchParams);
    const found = matchRegistryRoute(method, path.replace(/\/$/, ""));
    if (found === null) throw new RegistryError(404, "HTTP 404 Not Found");
    if (found.entry === null) throw new RegistryError(405, "HTTP 405 Method Not Allowed");
    if (asksForPlan(query)) {
      const body = method === "GET" || method === "DELETE" ? null : await this.#bodyOf(request, sender);
      return await handlePlanned(this.#apiFor(request, sender), { method, url: new URL(request.url), body });
    }
    const registry = await this.#http.registry();
    return await found.entry.handle({
      clusterId: this.#http.node.clusterId,
      registry,
      sender,
      change: (decide) => registry.change(decide, changeOptionsOf(sender)),
      params: await withoutAlias(path, found.params, registry),
      query,
      body: method === "GET" || method === "DELETE" ? null : await this.#bodyOf(request, sender),
      isTolerant: headers.get("confluent-accept-unknown-properties") === "true",
    });
  }

  /**
   * Returns an in-process client of this server, with the sender's permissions. `?plan=true` (a preview) and
   * `?ifPlan=ID` use it to compute and run their changes.
   */
  #apiFor({ url }: HttpRequest, sender: Sender): RegistryApi {
    return {
      ask: async (method, path, body) => {
        const init = {
          method,
          headers: { "content-type": TYPES[0] },
          body: body === undefined ? null : printExact(body),
        };
        const response = await this.handle(new Request(new URL(path, url), init), sender, { isStep: true });
        const result = await fetchResponseOf(response).json();
        if (response.status >= 300) throw new RegistryError(result.error_code, result.message);
        return result;
      },
    };
  }

  async #bodyOf(request: HttpRequest, sender: Sender): Promise<unknown> {
    // Accepts only JSON, octet-stream or no content type, to block cross-site requests. A page of another origin can
    // send text/plain and forms without a CORS preflight request, but it cannot send JSON that way.
    if (!ACCEPTED_TYPES.includes(contentTypeOf(request))) {
      throw new RegistryError(415, "HTTP 415 Unsupported Media Type");
    }
    const text = await this.#bodies.read(request, this.#http.config.get("http.max.body.bytes"), sender);
    return text.trim() === ""
      ? null
      : charged(this.#http.meterOf?.(identityOf(sender)), () => parseJson(text));
  }

  #refusalOf(error: unknown, request: HttpRequest): Pick<RegistryError, "code" | "message"> {
    if (error instanceof RegistryError) return error;
    if (error instanceof SchemaError) return refusals.invalidSchema(error.message);
    const { status, message } = loggedProblem(error, request, this.#http.logger);
    return { code: codeOfStatus(status), message };
  }
}

/**
 * Replaces an alias in the path parameters with the subject that it stands for. Applies only to paths that contain
 * `/subjects/`, so `/config` and `/mode` address the alias itself.
 */
async function withoutAlias(
  path: string,
  params: Call["params"],
  registry: Registry,
): Promise<Call["params"]> {
  if (params["subject"] === undefined || !path.includes("/subjects/")) return params;
  const { state } = await registry.newest();
  return { ...params, subject: state.resolveAlias(subjectText(parseSubject(params["subject"]))) };
}

/**
 * Chooses the response's content type from the Accept header. Returns null if the client accepts none of the supported
 * types.
 */
function typeFor(accept: string | null): string | null {
  const wanted = (accept ?? "*/*").split(",").map((one) => one.replace(/;.*$/s, "").trim().toLowerCase());
  if (wanted.some((one) => /^(?:\*.*|application\/\*)?$/.test(one))) return TYPES[0];
  return TYPES.find((type) => wanted.includes(type)) ?? null;
}
