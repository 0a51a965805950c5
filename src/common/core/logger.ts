/**
 * The logger interface that all layers use. The program's entry point chooses the destination; the simulator collects
 * the messages in a transcript.
 */

/** Values that make a line searchable: node, topic, partition, connection, bytes. */
export type LogFields = Readonly<Record<string, string | number | boolean | null | undefined>>;

/** The levels, from least to most severe. Nothing is logged at "fatal", so that level turns logging off. */
export const logLevels = ["trace", "debug", "info", "warning", "error", "fatal"] as const;
export type LogLevel = (typeof logLevels)[number];

/** Limits the request log to the requests that match all of the given names. */
export interface RequestFilter {
  clientId?: string | undefined;
  topic?: string | undefined;
  group?: string | undefined;
}

/** The configs of a broker's logger resource that set the {@link RequestFilter}. */
export const REQUEST_FILTER_CONFIGS: ReadonlyMap<string, keyof RequestFilter> = new Map([
  ["requests.client.id", "clientId"],
  ["requests.topic", "topic"],
  ["requests.group", "group"],
]);

/** The logger configs that set a filter. */
export function filterConfigs(filter: RequestFilter): { name: string; value: string }[] {
  return [...REQUEST_FILTER_CONFIGS].flatMap(([name, key]) => {
    const value = filter[key];
    return value === undefined ? [] : [{ name, value }];
  });
}

/** Writes log messages. `message` is a sentence without variable values; those are in `fields`. */
export interface Logger {
  /** Writes a line of the request log. Only loggers with a `threshold` need this method. */
  trace?(message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** The same logger with more fields on every line. */
  with(fields: LogFields): Logger;
  /** The minimum level that is logged. The level may change at any time. The field is absent if the level is fixed. */
  readonly threshold?: { level: LogLevel; requestFilter?: RequestFilter };
}

/** Drops all messages. */
export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  with: () => silentLogger,
};
