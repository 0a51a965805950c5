/**
 * FindSchema (1000, a Sluice extension): finds or registers one schema. Access to a subject is checked against the
 * permissions on its topic.
 */

import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { SCHEMAS_TOPIC } from "../../../common/core/topic_names.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { findSchema } from "../../../common/protocol/own/find_schema.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

const MAX_MESSAGE_LENGTH = 8_000;
const NO_SCHEMAS = { code: 40401, message: "the cluster has no schemas" };

export const findSchemaApi = brokerApi(findSchema, {
  isOwn: true,
  serve: (broker) => async ({ subject, id, guid, schemaType, schema }, context) => {
    const text = schemaType === "" ? null : { type: schemaType, text: decodeUtf8(schema, 0, schema.length) };
    // Every producer of Sluice looks up the subjects of its topic, which must not load an unused registry.
    const isUnused = text === null && broker.metadata.topic(SCHEMAS_TOPIC) === undefined;
    const found = isUnused ? NO_SCHEMAS : await (await broker.schemas()).handle({
      subject,
      name: guid || (id === -1 ? null : id >>> 0),
      text,
    }, {
      user: context.connection.principal.name,
      owns: (topic) => broker.access.has(context, TopicPermission.WRITE, topic),
      maySee: (topic) => broker.access.has(context, TopicPermission.DESCRIBE, topic),
      mayChange: (topic) => broker.access.allows(context, TopicPermission.WRITE, topic),
      onRegistered: () => broker.audit.note(context, findSchema.name, [subject]),
    });
    const errorCode = ErrorCode.NONE;
    if ("code" in found) {
      const errorMessage = found.message.slice(0, MAX_MESSAGE_LENGTH);
      return {
        errorCode,
        errorMessage,
        registryCode: found.code,
        schema: new Uint8Array(0),
        subjects: [],
        references: [],
      };
    }
    const { type, references } = found.source;
    return {
      errorCode,
      id: found.id,
      subjects: found.subjects,
      schemaType: type,
      schema: encodeUtf8(found.source.text),
      references: references.map(([name, one]) => ({ name, schema: encodeUtf8(one) })),
    };
  },
});
