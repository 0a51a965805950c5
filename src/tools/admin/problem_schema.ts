/** The schema of an error response in the OpenAPI document. */

import { boolean, integer, list, named, optional, string, struct } from "./schema.ts";
import { changeResult, shownPlanSchema } from "./change_schema.ts";

export const problemSchema = named(
  "Problem",
  struct(
    {
      type: string({
        description: "`urn:kafka:error:NAME`, or `about:blank` when the error is not from a broker.",
        format: "uri",
      }),
      title: string(),
      status: integer({ description: "The HTTP status." }),
      detail: string({ description: "The action, the invalid value and the expected one." }),
      instance: optional(string({ description: "The requested path." })),
      error: optional(string({ description: "Kafka's name of the error." })),
      errorCode: optional(integer({ description: "Kafka's code of the error." })),
      retriable: optional(boolean({ description: "Whether the same request may succeed later." })),
      faults: optional(list(struct({
        at: string({ description: "A JSON Pointer into the body, or the name of a parameter." }),
        detail: string(),
      }))),
      changes: optional(
        list(changeResult, { description: "The result of each change of a plan that failed." }),
      ),
      plan: optional(shownPlanSchema),
    },
    { description: "An error (RFC 9457)." },
  ),
);
