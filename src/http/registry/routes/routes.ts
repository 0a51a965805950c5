/** The routes of Confluent's schema registry. */

import type { RegistryRequest } from "../request.ts";
import { VERSION } from "../../../core/version.ts";
import * as schemas from "./schemas.ts";
import * as settings from "./settings.ts";
import * as subjects from "./subjects.ts";

/** The handler of a route. It returns a value to send as JSON, or a complete `Response`. */
export type Answer = (request: RegistryRequest) => unknown;

interface RegistryRoute {
  readonly method: string;
  /** The segments of the route's path. Segments in braces are named parameters. */
  readonly parts: readonly string[];
  readonly answer: Answer;
}

const VERSIONS = "/subjects/{subject}/versions";

const table: readonly (readonly [string, Answer])[] = [
  ["GET /subjects", subjects.listSubjects],
  ["POST /subjects/{subject}", subjects.lookUpSchema],
  ["DELETE /subjects/{subject}", subjects.removeSubject],
  ["GET /subjects/{subject}/metadata", subjects.getByMetadata],
  [`GET ${VERSIONS}`, subjects.listVersions],
  [`POST ${VERSIONS}`, subjects.registerSchema],
  [`GET ${VERSIONS}/{version}`, subjects.getVersion],
  [`DELETE ${VERSIONS}/{version}`, subjects.removeVersion],
  [`GET ${VERSIONS}/{version}/schema`, subjects.getVersionText],
  [`GET ${VERSIONS}/{version}/referencedby`, subjects.listReferrers],
  [`POST ${VERSIONS}/{version}/tags`, subjects.tagVersion],
  ["GET /schemas", schemas.listSchemas],
  ["GET /schemas/types", schemas.listTypes],
  ["GET /schemas/ids/{id}", schemas.getSchema],
  ["GET /schemas/ids/{id}/schema", schemas.getSchemaText],
  ["GET /schemas/ids/{id}/subjects", schemas.listSubjectsOfId],
  ["GET /schemas/ids/{id}/versions", schemas.listVersionsOfId],
  ["GET /schemas/guids/{guid}", schemas.getSchemaOfGuid],
  ["GET /schemas/guids/{guid}/ids", schemas.listIdsOfGuid],
  ["GET /contexts", schemas.listContexts],
  ["DELETE /contexts/{context}", schemas.removeContext],
  ["GET /v1/metadata/id", getServerId],
  ["GET /v1/metadata/version", getServerVersion],
  [`POST /compatibility${VERSIONS}`, settings.testCompatibility],
  [`POST /compatibility${VERSIONS}/{version}`, settings.testCompatibility],
  ...["", "/{subject}"].flatMap((scope) =>
    [
      [`GET /config${scope}`, settings.getConfig],
      [`PUT /config${scope}`, settings.putConfig],
      [`DELETE /config${scope}`, settings.deleteConfig],
      [`GET /mode${scope}`, settings.getMode],
      [`PUT /mode${scope}`, settings.putMode],
      [`DELETE /mode${scope}`, settings.deleteMode],
    ] as const
  ),
];

const routes: readonly RegistryRoute[] = table.map(([name, answer]) => {
  const [method, path] = name.split(" ") as [string, string];
  return { method, parts: path.split("/"), answer };
});

/** The handler and the path parameters of the route that matches a request. */
export interface Match {
  readonly answer: Answer;
  readonly params: Readonly<Record<string, string>>;
}

/**
 * Returns the route for a request. If the path exists but does not support the method, returns the supported methods.
 * Returns null for an unknown path.
 */
export function findRoute(method: string, path: string): Match | readonly string[] | null {
  const parts = path.replace(/(?<=.)\/$/, "").split("/").map(decodeURIComponent);
  const found = routes.filter((one) => fits(one.parts, parts));
  const route = found.find((one) => one.method === method);
  if (route === undefined) return found.length === 0 ? null : found.map((one) => one.method);
  const named = route.parts.flatMap((part, index) =>
    part.startsWith("{") ? [[part.slice(1, -1), parts[index]!]] : []
  );
  return { answer: route.answer, params: Object.fromEntries(named) };
}

function fits(pattern: readonly string[], parts: readonly string[]): boolean {
  return pattern.length === parts.length &&
    pattern.every((part, index) => part.startsWith("{") || part === parts[index]);
}

/** Returns the cluster ids that Confluent's tools use as the scope of role bindings. */
function getServerId({ clusterId }: RegistryRequest): object {
  const clusters = { "kafka-cluster": clusterId, "schema-registry-cluster": "schema-registry" };
  return { id: "", scope: { path: [], clusters } };
}

function getServerVersion(): object {
  return { version: VERSION, commitId: "" };
}
