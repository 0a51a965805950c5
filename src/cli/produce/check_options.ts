/** Rejects options of `sluice produce` that conflict, or would have no effect. */

import { UsageError } from "../../common/core/errors.ts";
import type { ProduceOptions } from "./command.ts";
import { checkInput } from "./input_flags.ts";

export function checkOptionCombinations(options: ProduceOptions): void {
  const { format, keySeparator, nullMarker, tombstone, transaction, acks } = options;
  if (transaction && (acks === "0" || acks === "1")) {
    throw new UsageError(`--transaction requires --acks all, got "${acks}"`);
  }
  if (format === "json" && (keySeparator !== undefined || nullMarker !== undefined || tombstone)) {
    throw new UsageError(
      "--key-separator, --null and --tombstone cannot be used with JSON input",
    );
  }
  if (tombstone && keySeparator !== undefined) {
    throw new UsageError(
      "--tombstone and --key-separator cannot be used together, because each line is already a key",
    );
  }
  if (options.partition !== undefined && options.partitioner !== undefined) {
    throw new UsageError("--partition and --partitioner cannot be used together");
  }
  checkInput(options);
  checkSchemas(options);
}

function checkSchemas(options: ProduceOptions): void {
  const { schema, message, keySchema, keyMessage, registry, format, tombstone } = options;
  const refuse = (name: string, wanted: string) => {
    throw new UsageError(`${name} requires ${wanted}`);
  };
  if (message !== undefined && schema === undefined) refuse("--message", "--schema");
  if (keyMessage !== undefined && keySchema === undefined) refuse("--key-message", "--key-schema");
  if (registry !== undefined && (schema ?? keySchema) === undefined && format === "line") {
    refuse("--registry", "--schema or --key-schema, or --format json or csv");
  }
  if (schema !== undefined && tombstone) {
    throw new UsageError(
      "--schema and --tombstone cannot be used together, because a tombstone has no value",
    );
  }
  if (options.unregistered && ((schema ?? keySchema) === undefined || registry !== undefined)) {
    refuse("--no-register", "--schema or --key-schema, and cannot be used with --registry");
  }
  if (keySchema !== undefined && !hasKeys(options)) {
    refuse(
      "--key-schema",
      "records with keys; pass one of --key, --key-column, --key-separator, --tombstone or --format json",
    );
  }
}

/** Whether the records of the input can have keys. */
export function hasKeys({ format, tombstone, keySeparator, key, keyColumn }: ProduceOptions): boolean {
  return format === "json" || tombstone || (keySeparator ?? key ?? keyColumn) !== undefined;
}
