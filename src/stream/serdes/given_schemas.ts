/** A registry in memory, with the schemas that a test gives. */

import { messageOf, UsageError } from "../../common/core/errors.ts";
import { parsedText, type SchemaRegistry } from "../../common/serdes/schemas.ts";
import { checkedSchemaText, type SchemaText } from "../../common/serdes/serde.ts";

/** Above the ids of any real registry, so that both can serve one test. */
const FIRST_ID = 2 ** 31;

/** Returns a registry with one schema for each subject. It asks `others` for all else. Throws for an invalid schema. */
export async function givenSchemas(
  texts: Readonly<Record<string, SchemaText>>,
  others: SchemaRegistry | null,
  imports: ReadonlyMap<string, ReadonlyMap<string, string>> = new Map(),
): Promise<SchemaRegistry> {
  const all = await Promise.all(
    Object.entries(texts).map(async ([subject, text], index) => ({
      subject,
      id: FIRST_ID + index,
      parsed: await parsedText(checkedSchemaText(text, `the schema of "${subject}"`), imports.get(subject))
        .catch((error) => {
          throw new UsageError(`invalid schema of "${subject}": ${messageOf(error)}`);
        }),
    })),
  );
  return {
    find: async (name, topic) => all.find(({ id }) => id === name) ?? await others?.find(name, topic) ?? null,
    newest: async (subject) =>
      all.find((one) => one.subject === subject) ?? await others?.newest(subject) ?? null,
  };
}
