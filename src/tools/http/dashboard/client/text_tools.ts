/** The code that searches the manual, compares schemas and exports records. Few pages need it, so it loads on demand. */

export { diffLines } from "diff";
export { indexManual } from "../../../../manual/search.ts";
export { exportFormats, undecodedIn } from "./records/export_text.ts";
