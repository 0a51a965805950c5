/** The names of topics that commands take. */

import { argument, message, multiple, someArguments, string } from "./values/options.ts";

/** One topic or more. */
export const topicNames = someArguments(
  string({ metavar: "TOPIC" }),
  message`Expected the name of at least one topic.`,
);

/** Any number of topics. */
export const anyTopicNames = multiple(argument(string({ metavar: "TOPIC" })));
