/**
 * Processes one key or value with a parsed schema. Both the sandboxed helper process (`JobRunner`) and the calling
 * process (`CheapWork`) use this code.
 */

import type { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { editLossOf } from "../../../common/schemas/edit_loss.ts";
import { Sink } from "../../../common/schemas/encoding.ts";
import { readText } from "../../../common/schemas/json/input.ts";
import type { JsonOutput } from "../../../common/schemas/json_output.ts";
import { MAX_JSON_BYTES, type Schema, SchemaError } from "../../../common/schemas/schema.ts";
import { type Framing, prefixedEncoderOf } from "../../../common/schemas/wire_format.ts";
import type { Problem, RecordTask } from "./messages.ts";

/** A job returns the results that it has when they have this size, so that their reader can keep up. */
export const TURN_BYTES = 1024 * 1024;
const MAX_MESSAGE_LENGTH = 2_000;
/** Separates the two lines that the task "decode" writes for Protobuf with `withNumbers`. */
export const NEWLINE = 0x0a;

/** Writes the result for one item. Throws if no result can be produced. */
export type Work = (data: ByteReader, output: JsonOutput) => Problem | null;

export function prepareOutput(output: JsonOutput, task: RecordTask | { readonly kind: "encode" }): void {
  output.maxBytes = task.kind === "decode" ? task.maxJsonBytes : MAX_JSON_BYTES;
  output.purpose = task.kind === "inspect" ? "check" : "text";
}

/** Runs `work`. If it throws, discards its partial output and returns an "invalid" problem. */
export function attempt(work: Work, data: ByteReader, output: JsonOutput): Problem | null {
  const start = output.position;
  try {
    return work(data, output);
  } catch (error) {
    output.position = start;
    return { kind: "invalid", text: reasonOf(error) };
  }
}

/**
 * Returns the function for a task. "decode" writes JSON, and "encode" reads JSON. "editLoss" writes nothing, and
 * reports what a round trip through JSON would lose. "inspect" writes the name of the record type, and validates the
 * data if `checksData` is set. `index` is the position of the schema in its job.
 */
export function workOf(task: RecordTask, schema: Schema, index = 0): Work {
  const decode: Work = (data, output) => {
    const remark = output.append(schema, data);
    return remark &&
      { kind: remark.isBreach ? "breach" : "remark", text: remark.text.slice(0, MAX_MESSAGE_LENGTH) };
  };
  if (task.kind === "decode") {
    if (!task.withNumbers || schema.type !== "PROTOBUF") return decode;
    return (data, output) => {
      const { bytes, position, end } = data;
      const problem = decode(data, output);
      output.writeUint8(NEWLINE);
      data.restart(bytes, position, end);
      output.purpose = "value";
      try {
        output.append(schema, data);
      } finally {
        output.purpose = "text";
      }
      return problem;
    };
  }
  if (task.kind === "editLoss") {
    return (data) => {
      const loss = editLossOf(schema, data.bytes.subarray(data.position, data.end));
      return loss === null ? null : { kind: "remark", text: loss.slice(0, MAX_MESSAGE_LENGTH) };
    };
  }
  if (task.kind === "encode") return encodingWork(schema, task.framings[index] ?? {});
  return (data, output) => {
    const start = output.position;
    const bytes = data.bytes.subarray(data.position, data.end);
    const problem = task.checksData ? decode(data, output) : null;
    output.position = start;
    output.writeRaw(encodeUtf8(`${schema.recordNameIn?.(bytes) ?? schema.recordName}`));
    return problem;
  };
}

/** Throws `SchemaError` if the schema lacks the Protobuf message of `framing`. */
export function encodingWork(schema: Schema, framing: Framing): Work {
  const encode = prefixedEncoderOf(schema, framing);
  let sink: Sink | undefined;
  return (json, output) => {
    const text = readText(json);
    if (text === null) throw new SchemaError("The value is not JSON: it is not valid UTF-8");
    if (sink?.writer !== output) sink = new Sink(output);
    sink.path.clear();
    encode(text, sink);
    return null;
  };
}

/**
 * Returns the message for a job's error. An error fails only its own job. That is true even for a stack overflow caused
 * by a deeply nested schema.
 */
export function reasonOf(error: unknown): string {
  if (error instanceof RangeError && /call stack/.test(error.message)) return "it is nested too deeply";
  return messageOf(error).slice(0, MAX_MESSAGE_LENGTH);
}
