/** The code that searches the manual, compares schemas and exports records. It is a file of their own, which few pages load. */

export { diffLines } from "diff";
export { indexManual } from "../../../../manual/search.ts";
export { exportFormats, undecodedIn } from "./records/export_text.ts";
