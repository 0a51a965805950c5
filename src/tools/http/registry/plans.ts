/**
 * Adds `?plan=true` and `?ifPlan=ID` to the routes of the schema registry that the dashboard uses.
 *
 * These routes register a schema and set a subject's compatibility level. A plan is the list of changes that a request
 * would make. `plan=true` returns it with its id and changes nothing. `ifPlan=ID` computes the plan again, and runs it
 * only if the id is the same.
 */

import { previewOf } from "../../admin/operation.ts";
import { carryOut, idOf, mustBeDone, type Plan } from "../../admin/plan.ts";
import { StalePlan } from "../../admin/errors.ts";
import { planEdit, planLevel } from "../../admin/schemas/change.ts";
import type { RegistryApi } from "../../admin/schemas/registry_api.ts";
import { isFields } from "../../../common/core/text/exact_json.ts";
import { RegistryError } from "../../registry/errors.ts";
import type { SchemaBody } from "../../registry/schema_finder.ts";

interface PlannedRequest {
  readonly method: string;
  readonly url: URL;
  readonly body: unknown;
}

export function asksForPlan(query: URLSearchParams): boolean {
  return query.has("plan") || query.has("ifPlan");
}

/**
 * Returns the plan of a request, or runs it. Every other request with these parameters is refused: Confluent's routes
 * ignore unknown parameters, so one that was meant as a preview would make its change.
 */
export async function handlePlanned(registry: RegistryApi, request: PlannedRequest): Promise<unknown> {
  const query = request.url.searchParams;
  const isPreview = query.get("plan") === "true";
  const plan = query.size === 1 && (isPreview || query.has("ifPlan"))
    ? await planOfRequest(registry, request)
    : null;
  if (plan === null) {
    throw new RegistryError(
      400,
      `the schema registry does not support the query parameter "${
        query.has("plan") ? "plan" : "ifPlan"
      }" for this request; ` +
        'nothing was changed. For a preview, run "sluice schema" with --dry-run',
    );
  }
  if (isPreview) return await previewOf(null, plan);
  if (query.get("ifPlan") !== idOf(plan)) throw new StalePlan(await previewOf(null, plan));
  const results = await carryOut(null, plan);
  mustBeDone(results);
  return await plan.output(results);
}

async function planOfRequest(
  registry: RegistryApi,
  { method, url, body }: PlannedRequest,
): Promise<Plan<unknown> | null> {
  if (!isFields(body)) return null;
  const hasOnly = (...names: string[]) => Object.keys(body).every((name) => names.includes(name));
  const subjectIn = (pattern: RegExp) => pattern.exec(url.pathname)?.slice(1).map(decodeURIComponent)[0];
  const registered = subjectIn(/^\/subjects\/([^/]+)\/versions$/);
  const configured = subjectIn(/^\/config\/([^/]+)$/);
  if (
    method === "POST" && registered !== undefined && hasOnly("schema", "schemaType", "references", "basedOn")
  ) {
    const { basedOn, ...schema } = { schemaType: "AVRO", ...body } as SchemaBody & { basedOn?: unknown };
    return await planEdit(registry, { subject: registered, body: schema, basedOn });
  }
  const level = body["compatibility"];
  if (method === "PUT" && configured !== undefined && hasOnly("compatibility") && typeof level === "string") {
    return { ...await planLevel(registry, { subject: configured, level }), output: () => body };
  }
  return null;
}
