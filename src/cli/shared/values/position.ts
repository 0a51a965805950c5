/** A position in a log as the value of an option, such as `start`, `-10` or `-15m`. */

import { parsePosition } from "../../../tools/admin/positions.ts";
import { valueOf } from "./options.ts";

export const position = valueOf("POSITION", parsePosition);
