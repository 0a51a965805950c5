/**
 * Authorizes the schema registry requests of users who have logged in to `sluice dashboard`. The remote registry cannot
 * do that, because it sees the same credentials, or none, for all users. As on a node, reading a subject needs DESCRIBE
 * on its topic and changing it needs WRITE. The permissions are queried through `cluster`, the user's own Kafka client.
 */

import { ownPermissions } from "../../admin/access/own_permissions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { isFields } from "../../../common/core/text/exact_json.ts";
import type { SchemaFinder } from "../../registry/schema_finder.ts";
import { topicOf } from "../../registry/subjects.ts";
import { Problem } from "../../admin/problem.ts";
import { demandChange, demandDescribe, maySee } from "../registry/permissions.ts";
import type { RemoteRegistry } from "./site.ts";

const SUBJECT_PATH = /^\/(?:compatibility\/subjects|subjects|config|mode)\/([^/]+)/;
const SCHEMA_PATH = /^\/schemas\/(?:ids|guids)\/[^/]+/;

/** A compatibility check and the look-up of a schema in a subject use POST, but change nothing. */
export function isRegistryChange(method: string, path: string): boolean {
  return method !== "GET" && !(method === "POST" && /^\/(compatibility\/.*|subjects\/[^/]+)$/.test(path));
}

export function guardedRegistry(registry: RemoteRegistry, cluster: Cluster): RemoteRegistry {
  const permissionsOn = (subjects: readonly string[]) => ownPermissions(cluster, subjects.map(topicOf));
  /** Leaves the subjects that the user may not see out of a list of subjects or of schemas. */
  const filterVisible = async (entries: readonly unknown[]) => {
    const subjects = entries.map((one) => isFields(one) ? one["subject"] : one);
    const permissions = await permissionsOn(subjects.filter((one) => typeof one === "string"));
    return entries.filter((_, index) =>
      typeof subjects[index] === "string" && maySee(permissions, subjects[index] as string)
    );
  };
  return {
    exists: registry.exists,
    async ask(method, address, body) {
      const path = address.split("?")[0]!;
      const named = SUBJECT_PATH.exec(path)?.[1];
      const subject = named === undefined ? null : decodeURIComponent(named);
      const schema = SCHEMA_PATH.exec(path)?.[0];
      const isChange = isRegistryChange(method, path);
      const isList = !isChange && /^\/(subjects|schemas)\/?$|^\/schemas\/.*\/(subjects|versions)$/.test(path);
      if (isList) return await filterVisible(await registry.ask(method, address, body) as unknown[]);
      if (schema !== undefined && !isChange) {
        // The parameter `subject` selects the context, and each context has its own ids.
        const query = new URLSearchParams({ deleted: "true" });
        for (const one of new URLSearchParams(address.slice(path.length)).getAll("subject")) {
          query.append("subject", one);
        }
        const subjects = await registry.ask("GET", `${schema}/subjects?${query}`) as unknown[];
        if ((await filterVisible(subjects)).length === 0) {
          throw new Problem(403, "this user may not see this schema");
        }
      } else if (path !== "/schemas/types" || isChange) {
        (isChange ? demandChange : demandDescribe)(
          await permissionsOn(subject === null ? [] : [subject]),
          subject,
        );
      }
      return await registry.ask(method, address, body);
    },
  };
}

/**
 * Requires WRITE on the subject's topic for a schema that a user registers by sending a record. Lookups are not
 * checked.
 */
export function guardedSchemas(schemas: SchemaFinder, cluster: Cluster): SchemaFinder {
  return {
    ...schemas,
    async register(subject, body) {
      demandChange(await ownPermissions(cluster, [topicOf(subject)]), subject);
      return await schemas.register(subject, body);
    },
  };
}
