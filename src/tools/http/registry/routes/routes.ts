/** The route table of the schema registry: Confluent's REST API, and Sluice's own `GET /v1/metadata/settings`. */

import { matcherOf } from "../../router.ts";
import type { RegistryRequest } from "../request.ts";
import { VERSION } from "../../../../common/core/version.ts";
import * as schemas from "./schemas.ts";
import * as settings from "./settings.ts";
import * as subjects from "./subjects.ts";

/** The handler of a route. It returns a value to send as JSON, or a complete `Response`. */
type RouteHandler = (request: RegistryRequest) => unknown;

const VERSIONS = "/subjects/{subject}/versions";

const table: readonly (readonly [string, RouteHandler])[] = [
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
  ["GET /v1/metadata/settings", settings.listOwners],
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

export const registryRoutes = table.map(([route, handle]) => {
  const [method, path] = route.split(" ") as [string, string];
  return { method, path, handle };
});

export const matchRegistryRoute = matcherOf(registryRoutes);

/** Returns the cluster ids that Confluent's tools use as the scope of role bindings. */
function getServerId({ clusterId }: RegistryRequest): object {
  const clusters = { "kafka-cluster": clusterId, "schema-registry-cluster": "schema-registry" };
  return { id: "", scope: { path: [], clusters } };
}

function getServerVersion(): object {
  return { version: VERSION, commitId: "" };
}
