/** The positional arguments that name topics. */

import { argument, message, multiple, someArguments, string } from "./values/options.ts";

/** The positional arguments for one or more topic names. */
export const topicNames = someArguments(
  string({ metavar: "TOPIC" }),
  message`Expected the name of at least one topic.`,
);

/** The positional arguments for zero or more topic names. */
export const anyTopicNames = multiple(argument(string({ metavar: "TOPIC" })));
