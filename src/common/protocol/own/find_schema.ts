/**
 * FindSchema (1000) is a Sluice API that Kafka does not have. Sluice's commands use it to fetch or register a schema
 * over the Kafka protocol, so that they need no separate credentials for the schema registry. ApiVersions advertises
 * this API only to Sluice's own clients.
 */

import { api, array, arrayOf, bytes, int16, int32, message, string } from "../schema.ts";

const findSchemaRequest = message("FindSchemaRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    /**
     * Requests the latest schema of this subject. If `id` or `guid` is set, that field selects the schema instead.
     * `subject` then only names the subject that the records normally use.
     */
    subject: string("0+"),
    id: int32("0+", { default: -1 }),
    guid: string("0+", { default: "" }),
    /**
     * Set this field to register `schema` under `subject`, with this schema type. Nothing changes if the subject
     * already has that schema. Leave the field empty for a lookup.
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
