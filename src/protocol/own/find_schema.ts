/**
 * FindSchema (1000) is a Sluice API that Kafka does not have. Sluice's commands use it to fetch a schema over the Kafka
 * protocol, so that they need no separate login for the schema registry. It is not advertised to other clients.
 */

import { api, array, arrayOf, bytes, int16, int32, message, string } from "../schema.ts";

const findSchemaRequest = message("FindSchemaRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    /**
     * The subject whose latest schema is requested. In a lookup by `id` or `guid`, the subject does not select the
     * schema; it only says which subject the records normally use.
     */
    subject: string("0+"),
    id: int32("0+", { default: -1 }),
    guid: string("0+", { default: "" }),
    /**
     * If not empty, the request registers `schema` with this type under the subject. Nothing changes if the subject
     * already has that schema.
     */
    schemaType: string("0+", { default: "" }),
    schema: bytes("0+"),
  },
});

const findSchemaResponse = message("FindSchemaResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullable: "0+", default: null }),
    /** The error code of the registry, such as 40403; 0 without an error. */
    registryCode: int32("0+", { default: 0 }),
    id: int32("0+", { default: -1 }),
    schemaType: string("0+", { default: "" }),
    schema: bytes("0+"),
    /** The subjects that have this schema. Only subjects that the client may see are listed. */
    subjects: arrayOf(string, "0+"),
    /** The schemas that this schema references, in dependency order: each comes before the schemas that use it. */
    references: array("0+", { name: string("0+"), schema: bytes("0+") }),
  },
});

export const findSchema = api(1000, "FindSchema", findSchemaRequest, findSchemaResponse);
