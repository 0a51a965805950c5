/** `GET /streams/{application}/stores/{store}`: rows of a store of a running stream application. */

import {
  jsonOfRow,
  MAX_QUERY_ROWS,
  queriesTopic,
  QueryError,
  queryStore,
} from "../../../../client/stream_queries.ts";
import { timeParameter } from "../../../admin/fields.ts";
import { millisecondsOf } from "../../../admin/positions.ts";
import { Problem } from "../../../admin/problem.ts";
import { route } from "../route.ts";
import {
  anyJson,
  boolean,
  integer,
  list,
  optional,
  string,
  struct,
  withDefault,
} from "../../../admin/schema.ts";
import { mustSeeTopics } from "../../../admin/topics/partitions.ts";

const TIMEOUT_MS = 10_000;
const statuses = { unknown: 404, invalid: 422, unavailable: 503 } as const;

const key = (description: string) => optional(string({ description, maxLength: 32_768 }));
const time = (description: string) => optional(timeParameter(description));

export const queryStoreRoute = route({
  method: "GET",
  path: "/streams/{application}/stores/{store}",
  needs: [],
  operationId: "queryStore",
  tag: "Streams",
  summary: "Reads committed rows of a store of a stream application",
  description:
    "The running instances of the application answer the query. The sender needs READ and WRITE for the topic " +
    "`APPLICATION-sluice-queries`. Keys that are not text are given as JSON.",
  params: {
    application: string({
      description: "The application id.",
      pattern: /^[\w.-]{1,100}$/,
      examples: ["words"],
    }),
    store: string({
      description: "The name of the store.",
      minLength: 1,
      maxLength: 249,
      examples: ["counts"],
    }),
  },
  query: {
    key: key("One key."),
    from: key("The first key of a range."),
    to: key("The last key of a range."),
    since: time("Only windows that start at this time or later."),
    until: time(
      "Only windows that start at this time or earlier; for a store with a history, the time to look at.",
    ),
    limit: withDefault(
      integer({ description: "The most rows.", minimum: 1, maximum: MAX_QUERY_ROWS - 1 }),
      100,
    ),
  },
  success: {
    status: 200,
    description: "The rows, by key or by time.",
    schema: struct({
      rows: list(struct({
        key: anyJson(),
        value: anyJson(),
        timestamp: integer({}),
        start: optional(integer({ description: "The start of the window, in Unix milliseconds." })),
        end: optional(integer({})),
        instance: string({ description: "The instance that has the row." }),
        partition: integer({}),
      })),
      hasMore: boolean({ description: "Whether the limit has left rows out." }),
    }),
  },
  problems: [404, 422],
  async handle(
    { params: { application, store }, query: { since, until, limit, ...keys }, onDisconnect },
    rest,
  ) {
    await mustSeeTopics(rest.reading, [queriesTopic(application)]);
    const query = { store, ...keys, limit: limit + 1, timeoutMs: TIMEOUT_MS };
    const rows = await rest.alone(
      (cluster) => {
        const [sinceMs, untilMs] = [since, until].map((one) =>
          millisecondsOf(one, cluster.options.clock.wallMs())
        );
        return queryStore(cluster, application, { ...query, sinceMs, untilMs });
      },
      rest.waiting,
      onDisconnect,
    ).catch(
      (error) => {
        throw error instanceof QueryError ? new Problem(statuses[error.kind], error.message) : error;
      },
    );
    const text = `{"rows":[${rows.slice(0, limit).map(jsonOfRow).join()}],"hasMore":${rows.length > limit}}`;
    return new Response(text, { headers: { "content-type": "application/json" } });
  },
});
