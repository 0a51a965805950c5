/**
 * One helper process, as seen from its parent process.
 *
 * `Sandbox` uses it to run schema jobs. Jobs go to the helper's standard input, and replies come from its standard
 * output. The helper enforces its own limits: it reports an exceeded limit on standard error and exits.
 */

import { humanBytes } from "../../../common/core/text/amounts.ts";
import { concatenate } from "../../../common/core/bytes/byte_writer.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { decodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import type { ChildProcess } from "../../../common/platform/process.ts";
import { SchemaError } from "../../../common/schemas/schema.ts";
import { RegistryError } from "../errors.ts";
import {
  GREETING,
  type Job,
  type JobLimits,
  LIMIT_MARK,
  type Message,
  readBytes,
  readMessage,
  type Reply,
  startOfMessage,
} from "./messages.ts";

/**
 * Data is written to the helper process in chunks of at most this size. The JavaScript runtime may copy any data that
 * it cannot write immediately, so one large write could need much memory.
 */
const PIECE_BYTES = 1024 * 1024;
/** A message with a body below this size is concatenated and sent in a single write. */
const JOINED_BYTES = 16 * 1024;
/** The number of characters kept from the end of a helper's standard error output. */
const KEPT_LENGTH = 2_000;

/** The error for a job that exceeded its time or memory limit. */
export class LimitError extends SchemaError {
  /** The index of the item (key or value) that was being processed; -1 if there was none. */
  readonly place: number;

  constructor(message: string, place: number) {
    super(message);
    this.place = place;
  }
}

/** The error for a helper process that failed to start, or that exited without exceeding a limit. */
export class HelperError extends RegistryError {
  constructor(reason: string) {
    super(50001, reason);
  }
}

/** A worker that runs schema jobs, one at a time. */
export interface Helper {
  /** Runs a job and returns the reply. Throws {@link LimitError} or {@link HelperError} if the helper exits. */
  run(job: Job, body: readonly Uint8Array[]): Promise<Message<Reply>>;
  /**
   * The number of reads from the helper's standard error. The helper writes there during a long job, so a constant
   * count means that it hangs.
   */
  readonly heartbeats: number;
  stop(): void;
}

export class HelperProcess implements Helper {
  /** Resolves when the helper is ready for jobs. Rejects with {@link HelperError}. */
  readonly ready: Promise<void>;
  heartbeats = 0;
  readonly #child: ChildProcess;
  readonly #limits: JobLimits;
  readonly #stderrTail: Promise<string>;

  constructor(child: ChildProcess, limits: JobLimits) {
    this.#child = child;
    this.#limits = limits;
    this.#stderrTail = readTail(child.stderr, () => this.heartbeats++);
    this.ready = this.#awaitGreeting();
  }

  async #awaitGreeting(): Promise<void> {
    const bytes = await readBytes(this.#child.stdout, GREETING.length).catch(() => null);
    if (bytes === null) throw await this.#killAndGetError();
    if (decodeUtf8(bytes, 0, bytes.length) === GREETING) return;
    throw new HelperError(
      "the helper process for schemas runs a different version of Sluice; if the executable was " +
        "replaced, restart Sluice",
    );
  }

  async run(job: Job, body: readonly Uint8Array[]): Promise<Message<Reply>> {
    const bodyBytes = sum(body.map(({ length }) => length));
    const parts = [startOfMessage(job, bodyBytes), ...body];
    for (const part of bodyBytes < JOINED_BYTES ? [concatenate(parts)] : parts) {
      for (let at = 0; at < part.length; at += PIECE_BYTES) {
        await this.#child.write(part.subarray(at, at + PIECE_BYTES));
      }
    }
    const reply = await readMessage<Reply>(this.#child.stdout).catch(() => null);
    if (reply === null) throw await this.#killAndGetError();
    return reply;
  }

  stop(): void {
    this.#child.signal("SIGKILL");
  }

  async #killAndGetError(): Promise<Error> {
    this.stop();
    const [code, stderrText] = await Promise.all([this.#child.ended, this.#stderrTail]);
    const line = stderrText.split("\n").findLast((one) => one.startsWith(`${LIMIT_MARK}{`));
    if (line === undefined) {
      return new HelperError(
        `the helper process for schemas exited with code ${code}${stderrText && `: ${stderrText}`}`,
      );
    }
    const { limit, place } = JSON.parse(line.slice(LIMIT_MARK.length));
    const { maxMs, maxMemoryBytes } = this.#limits;
    return new LimitError(
      limit === "memory"
        ? `it needs more than ${humanBytes(maxMemoryBytes)} of memory (schema.job.max.memory.bytes)`
        : `it needs more than ${maxMs} ms of CPU time (schema.job.max.ms)`,
      place,
    );
  }
}

async function readTail(stream: ChildProcess["stderr"], onRead: () => void): Promise<string> {
  const piece = new Uint8Array(KEPT_LENGTH);
  let text = "";
  try {
    for (let count; (count = await stream.read(piece)) > 0;) {
      onRead();
      text = (text + decodeUtf8(piece, 0, count)).slice(-KEPT_LENGTH);
    }
  } catch (error) {
    text += messageOf(error);
  }
  return text.trim();
}
