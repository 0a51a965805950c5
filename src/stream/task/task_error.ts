/** Errors that end the whole task. Unlike other errors, they never cause the current record to be skipped. */

import { DatabaseError } from "../../common/platform/database.ts";
import { TaskError } from "../../common/serdes/schemas.ts";

export function endsTask(error: unknown): boolean {
  return error instanceof TaskError || error instanceof DatabaseError;
}
