/**
 * Creates the REST route for an admin operation.
 *
 * The operation's input comes from the path, and from the JSON body (POST and PATCH) or else the query. An operation
 * with a plan, which is a preview of its changes, also gets the query parameters `plan` and `ifPlan`.
 */

import { type AnyOperation, pathFields } from "../../admin/operation.ts";
import { boolean, optional, type Shape, string, struct } from "../../admin/schema.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { RestContext } from "./context.ts";
import type { Method, Route } from "./route.ts";
import { type RecordOperation } from "../../admin/records/operations.ts";

const planParameters = {
  plan: optional(boolean({
    description: "Change nothing, and respond with status 200 and the plan.",
  })),
  ifPlan: optional(string({
    description: "The id of a plan. If the plan has changed, nothing changes, and the status is 409.",
    maxLength: 100,
  })),
};

/** The part of a route that its operation declares. */
export function declaredBy(
  { name, route, tag, summary, description, needs }: AnyOperation | RecordOperation,
) {
  const [method, path] = route!.split(" ") as [Method, string];
  return {
    method,
    path,
    needs,
    operationId: name,
    tag,
    summary,
    ...description !== undefined && { description },
  };
}

export function mount(operation: AnyOperation): Route {
  const { output, aliases = {} } = operation;
  const declared = declaredBy(operation);
  const { method } = declared;
  const input: Shape = operation.input;
  const inPath = pathFields(operation);
  const others = Object.fromEntries(Object.entries(input).filter(([field]) => !inPath.includes(field)));
  const hasBody = method === "POST" || method === "PATCH";
  const hasPlan = "plan" in operation;
  const waitsFor = operation.waitsFor ?? (method === "GET" ? "broker" : "controller");
  return {
    ...declared,
    params: Object.fromEntries(inPath.map((field) => [field, input[field]])),
    ...hasBody && {
      body: struct(others, { aliases }),
      isBodyOptional: operation.isBodyOptional ?? Object.keys(others).length === 0,
    },
    query: { ...!hasBody && others, ...hasPlan && planParameters },
    hasPlan,
    ...hasBody && operation.isDryRun && { isDryRun: operation.isDryRun },
    ...operation.changesAccess && { changesAccess: true },
    success: successOf(operation),
    problems: method === "GET" && !operation.awaitsCondition ? [404, 422] : [404, 409, 422],
    async handle({ params, query: { plan, ifPlan, ...query }, body, sender }, rest) {
      const given = { ...params, ...query, ...body };
      if (hasPlan && plan) {
        return {
          status: 200,
          body: await withClient(rest, waitsFor, (cluster) => operation.preview(cluster, given)),
        };
      }
      const options = { ifPlan: ifPlan as string | undefined, onChange: sender.onChange };
      const result = await withClient(rest, waitsFor, (cluster) => operation.run(cluster, given, options));
      const isUnchanged = method === "GET" || operation.isDryRun?.(given) ||
        operation.hasStarted?.(result) === false;
      if (!isUnchanged && !hasPlan) sender.onChange?.();
      return { body: result, ...isUnchanged && output !== undefined && { status: 200 } };
    },
  };
}

function successOf({ output, creates, isDryRun, hasStarted }: AnyOperation): Route["success"] {
  if (output === undefined) return { status: 204, description: "Done." };
  if (hasStarted) {
    return {
      status: 202,
      description: "Started.",
      schema: output,
      also: { 200: "A dry run, or nothing to do." },
    };
  }
  if (!creates) return { status: 200, description: "The result.", schema: output };
  return {
    status: 201,
    description: "Created.",
    schema: output,
    ...isDryRun && { also: { 200: "A dry run." } },
  };
}

/**
 * Chooses the Kafka client by what the operation may wait for, so that a slow request does not block others. A request
 * to the controller gets a client to itself.
 */
function withClient<T>(
  rest: RestContext,
  waitsFor: NonNullable<AnyOperation["waitsFor"]>,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  if (waitsFor === "controller") return rest.alone(use);
  return use(waitsFor === "coordinator" ? rest.grouping : rest.reading);
}
