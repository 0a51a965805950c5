/** The libraries that search the manual and compare schemas. They are a file of their own, which few pages load. */

export { diffLines } from "diff";
export { indexManual } from "../../../../manual/search.ts";
