/**
 * FindSchema (1000), which Kafka does not have: Sluice's commands use it to get one schema, with the same login and
 * permissions as for records. It is not advertised to other clients.
 */

import { api, array, arrayOf, bytes, int16, int32, message, string } from "../schema.ts";

const findSchemaRequest = message("FindSchemaRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    /**
     * The subject whose latest version is requested. If the request has an id or a GUID, this is instead the subject
     * that the records normally use.
     */
    subject: string("0+"),
    id: int32("0+", { default: -1 }),
    guid: string("0+", { default: "" }),
    /** If a type is given, `schema` is registered under the subject, unless it already exists there. */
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
    /** The subjects that have this schema, as far as the client may see them. */
    subjects: arrayOf(string, "0+"),
    /** The schemas that this schema references, in dependency order: each comes before the schemas that use it. */
    references: array("0+", { name: string("0+"), schema: bytes("0+") }),
  },
});

export const findSchema = api(1000, "FindSchema", findSchemaRequest, findSchemaResponse);
