/** `sluice fault list` and `sluice fault add`. */

import { text } from "@optique/core/message";
import { addFault, listFaults, type ShownRule } from "../../tools/admin/test_controls/faults.ts";
import { effectTexts, FAULT_API_NAMES, selectorTexts } from "../../common/protocol/fault_apis.ts";
import { commandOf } from "../operation_command.ts";
import { type Columns, printJson, printResult } from "../shared/terminal/output.ts";
import {
  argument,
  choice,
  duration,
  integer,
  type Message,
  message,
  option,
  optional,
  string,
  toggle,
} from "../shared/values/options.ts";

const COLUMNS: Columns<ShownRule> = {
  ID: "id",
  API: "api",
  SELECTS: (rule) => selectorTexts(rule).join(", ") || "all",
  FAULT: (rule) => effectTexts(rule).join(", "),
  COUNT: "count",
  HITS: "hits",
};

export const listCommand = commandOf(listFaults, {
  description:
    message`Lists the fault rules, oldest first. HITS counts the requests that a rule has applied to. A rule that is used up stays in the list until it is removed.`,
  examples: [
    ["sluice fault list", "Show the rules"],
    ["sluice fault list -o json | jq '.[0].hits'", "Check that a fault has happened"],
  ],
  table: { rows: (rules) => rules, columns: COLUMNS },
});

const name = (flag: `--${string}`, metavar: "TOPIC" | "GROUP" | "ID" | "NAME", description: Message) =>
  optional(option(flag, string({ metavar }), { description }));
const number = (flag: `--${string}`, min: number, description: Message) =>
  optional(option(flag, integer({ metavar: "N", min, max: 2_147_483_647 }), { description }));

export const addCommand = commandOf(addFault, {
  options: {
    api: argument(choice(FAULT_API_NAMES, { metavar: "API" })),
    error: name(
      "--error",
      "NAME",
      message`Return this Kafka error. An error that the API cannot return is refused, with a list of the valid ones.`,
    ),
    afterAppend: toggle("--after-append", message`Store the produced records, and then return the error.`),
    loseResponse: toggle(
      "--lose-response",
      message`Execute the request, and then close the connection without a response.`,
    ),
    delayMs: optional(option("--delay", duration, { description: message`Delay the response.` })),
    count: number(
      "--count",
      1,
      message`Apply to this many requests in the whole cluster. Default: no limit.`,
    ),
    topic: name("--topic", "TOPIC", message`Only this topic.`),
    partition: number("--partition", 0, message`Only this partition.`),
    group: name("--group", "GROUP", message`Only this group.`),
    transactionalId: name("--transactional-id", "ID", message`Only this transactional id.`),
    clientId: name("--client-id", "ID", message`Only clients with this client.id.`),
    broker: number("--broker", 0, message`Only requests to this broker.`),
  },
  description:
    message`Adds a rule that makes requests fail, loses their responses or delays them. Only a test broker accepts rules, such as "sluice broker --ephemeral". API is one of ${
      text(FAULT_API_NAMES.join(", "))
    }. See "sluice help test-controls".`,
  examples: [
    [
      "sluice fault add produce --topic orders --error NOT_ENOUGH_REPLICAS --count 3",
      "Refuse three requests, and store nothing",
    ],
    ["sluice fault add produce --lose-response --count 1", "Store a batch, but never confirm it"],
    ["sluice fault add offset-commit --group billing --error REBALANCE_IN_PROGRESS", "Fail all commits"],
    ["sluice fault add fetch --client-id billing --delay 2s", "Slow down one consumer"],
  ],
  show: (rule, context) => context.isJson ? printJson(context, rule) : printResult(context, [rule], COLUMNS),
});
