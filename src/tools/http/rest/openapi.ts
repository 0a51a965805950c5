/** The OpenAPI 3.1 document of the REST interface, generated from its routes. */

import { shownPlanSchema } from "../../admin/change_schema.ts";
import { type ProblemStatus, statusTitles } from "../../admin/problem.ts";
import { PROBLEM_TYPE } from "../problem_response.ts";
import { problemSchema } from "../../admin/problem_schema.ts";
import type { Route } from "./route.ts";
import {
  COMPONENT,
  type Component,
  isOptional,
  type JsonSchema,
  type Schema,
  type Shape,
} from "../../admin/schema.ts";

/** The error statuses that any request may return. */
const everywhere: readonly ProblemStatus[] = [400, 403, 421, 429, 500, 503, 504];
/** The additional error statuses of requests with a body. */
const withBody: readonly ProblemStatus[] = [413, 415, 422];

const tags = [
  { name: "Topics", description: "Topics, their partitions and configs." },
  { name: "Records", description: "Storing, reading, searching and following records." },
  { name: "Consumer groups", description: "Members, committed offsets and lag." },
  { name: "Cluster", description: "Brokers, the quorum, and partition reassignments." },
  { name: "Configs", description: "Configs of topics, groups and brokers." },
  { name: "Access", description: "Users, ACLs and quotas." },
  { name: "Transactions", description: "Open and hanging transactions." },
  { name: "Streams", description: "Deployed applications and their stores." },
];

/** The general information in the document. */
export interface DocumentInfo {
  readonly version: string;
}

type Tree = { [name: string]: unknown };

/** Builds the OpenAPI document. The output is deterministic: the same routes give the same bytes. */
export function openApiOf(routes: readonly Route[], info: DocumentInfo): Tree {
  const components = new Map<string, JsonSchema>();
  const paths: Record<string, Tree> = {};
  for (const route of routes) {
    (paths[route.path] ??= {})[route.method.toLowerCase()] = collect(operationOf(route), components);
  }
  const schemas = [...components].sort(([a], [b]) => a < b ? -1 : 1);
  return {
    openapi: "3.1.1",
    info: {
      title: "Sluice REST interface",
      summary: "Topics, records, consumer groups and the cluster over HTTP.",
      description: "Any node serves any request. No Kafka client is needed.",
      version: info.version,
      license: { name: "MIT", identifier: "MIT" },
    },
    // The URL is relative to the document, because a reverse proxy may add a path prefix.
    servers: [{ url: ".", description: "The node that serves this document." }],
    tags,
    paths,
    components: { schemas: Object.fromEntries(schemas) },
  };
}

/**
 * Walks a JSON tree and collects all named schemas that the tree refers to. Adds these schemas to `components`, and
 * returns a copy of the tree.
 */
function collect(value: unknown, components: Map<string, JsonSchema>): unknown {
  if (Array.isArray(value)) return value.map((one) => collect(one, components));
  if (typeof value !== "object" || value === null) return value;
  const component = (value as { [COMPONENT]?: Component })[COMPONENT];
  if (component !== undefined && !components.has(component.name)) {
    components.set(component.name, {});
    components.set(component.name, collect(component.json, components) as JsonSchema);
  }
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, collect(one, components)]));
}

function operationOf(route: Route): Tree {
  const { operationId, tag, summary, description, params = {}, query = {} } = route;
  const content = requestContent(route);
  return {
    operationId,
    tags: [tag],
    summary,
    ...(description === undefined ? {} : { description }),
    parameters: [...parameters(params, "path"), ...parameters(query, "query")],
    ...(content === null ? {} : { requestBody: { required: route.isBodyOptional !== true, content } }),
    responses: responsesOf(route, content !== null),
  };
}

function parameters(shape: Shape, where: "path" | "query"): Tree[] {
  return Object.entries(shape).map(([name, schema]) => {
    const { description, ...json } = schema.json as { description?: string };
    return {
      name,
      in: where,
      required: !isOptional(schema),
      ...(description === undefined ? {} : { description }),
      schema: json,
    };
  });
}

function requestContent({ body, rawBody }: Route): Tree | null {
  if (body !== undefined) return { "application/json": { schema: body.json } };
  if (rawBody === undefined) return null;
  const types = Object.entries(rawBody.contentTypes as Readonly<Record<string, Schema<unknown>>>);
  return Object.fromEntries(types.map(([type, schema]) => [type, { schema: schema.json }]));
}

function responsesOf(route: Route, hasBody: boolean): Tree {
  const { success, problems = [] } = route;
  const content = success.schema === undefined
    ? {}
    : { content: { [success.contentType ?? "application/json"]: { schema: success.schema.json } } };
  const responses: Tree = { [success.status]: { description: success.description, ...content } };
  for (const [status, description] of Object.entries(success.also ?? {})) {
    responses[status] = { description, ...content };
  }
  if (route.hasPlan) {
    const usual = responses[200] as { readonly description: string } | undefined;
    const plan = shownPlanSchema.json;
    responses[200] = {
      description: `${usual?.description ?? ""} With \`plan=true\`, the plan.`.trimStart(),
      content: { "application/json": { schema: usual ? { anyOf: [success.schema!.json, plan] } : plan } },
    };
  }
  const all = new Set([...everywhere, ...problems, ...(hasBody ? withBody : [])]);
  for (const status of [...all].sort((a, b) => a - b)) {
    responses[status] = {
      description: statusTitles[status],
      content: { [PROBLEM_TYPE]: { schema: problemSchema.json } },
    };
  }
  return responses;
}
