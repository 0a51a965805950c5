/** Writes a node's log messages: one line each, as text or JSON. */

import { encodeUtf8 } from "../core/bytes/bytes.ts";
import { type LogFields, type Logger, type LogLevel, logLevels } from "../core/logger.ts";
import { visible } from "../core/text/visible.ts";
import type { Clock } from "./platform.ts";
import type { OutputStream } from "./process.ts";

export interface LogOutputOptions {
  readonly stream: OutputStream;
  readonly clock: Clock;
  readonly level: LogLevel;
  readonly format: "text" | "json";
}

/** The maximum bytes of log output that are buffered for a slow reader. Further lines are dropped and counted. */
const MAX_WAITING_BYTES = 1024 * 1024;

/** Formats lines and writes them in order, without blocking and with bounded memory. */
export class LogOutput {
  readonly logger: Logger;
  readonly #options: LogOutputOptions;
  readonly #threshold: { level: LogLevel };
  #waitingBytes = 0;
  #dropped = 0;
  #last: Promise<void> = Promise.resolve();

  constructor(options: LogOutputOptions) {
    this.#options = options;
    this.#threshold = { level: options.level };
    this.logger = this.#loggerWith({});
  }

  /** Resolves when all lines logged so far are written. */
  flush(): Promise<void> {
    return this.#last;
  }

  #loggerWith(fixed: LogFields): Logger {
    const at = (level: LogLevel) => (message: string, fields?: LogFields) => {
      const isWritten = logLevels.indexOf(level) >= logLevels.indexOf(this.#threshold.level);
      if (isWritten) this.#write(level, message, { ...fixed, ...fields });
    };
    return {
      trace: at("trace"),
      debug: at("debug"),
      info: at("info"),
      warn: at("warning"),
      error: at("error"),
      with: (fields) => this.#loggerWith({ ...fixed, ...fields }),
      threshold: this.#threshold,
    };
  }

  #write(level: LogLevel, message: string, fields: LogFields): void {
    if (this.#waitingBytes > MAX_WAITING_BYTES) {
      this.#dropped++;
      return;
    }
    if (this.#dropped > 0) {
      const lines = this.#dropped;
      this.#dropped = 0;
      this.#send("warning", "dropped log messages, because the output was not read fast enough", { lines });
    }
    this.#send(level, message, fields);
  }

  #send(level: LogLevel, message: string, fields: LogFields): void {
    const { stream, clock, format } = this.#options;
    const time = new Date(clock.wallMs()).toISOString();
    const line = format === "json"
      ? JSON.stringify({ time, level, message, ...fields })
      : textLine(time, level, message, fields);
    const bytes = encodeUtf8(`${visible(line)}\n`);
    this.#waitingBytes += bytes.length;
    const written = () => {
      this.#waitingBytes -= bytes.length;
    };
    this.#last = stream.write(bytes).then(written, written);
  }
}

function textLine(time: string, level: LogLevel, message: string, fields: LogFields): string {
  let line = `${time} ${level.toUpperCase().padEnd(7)} ${message}`;
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const text = String(value);
    line += ` ${name}=${/^[^\s"=]+$/.test(text) ? text : JSON.stringify(text)}`;
  }
  return line;
}
