/** `sluice help WORDS`: prints the section of the manual that fits best, and lists the next ones. */

import { memoized } from "../../common/core/collections/maps.ts";
import { type ManualPage, readPage } from "../../manual/pages.ts";
import { indexManual } from "../../manual/search.ts";
import type { CliContext } from "../context.ts";
import { pageText, printPaged } from "./manual_page.ts";
import { pageOptions } from "./print_help.ts";

const OTHER_SECTIONS = 4;

const searchOf = memoized(async (pages: readonly ManualPage[]) => {
  const contents = await Promise.all(pages.map(async (page) => [page.name, await readPage(page)] as const));
  return indexManual(new Map(contents));
});

/** If the first word names a page, its sections come first. Returns false, and prints nothing, if no section fits. */
export async function printSearch(
  words: readonly string[],
  { pages, isPhrase }: { readonly pages: readonly ManualPage[]; readonly isPhrase: boolean },
  context: CliContext,
): Promise<boolean> {
  const search = await searchOf(pages);
  const [first, ...rest] = words;
  const inPage = search(rest.join(" ")).filter(({ page }) => page === first);
  const named = inPage.filter(({ anchor }) => anchor === rest.join("-"));
  const [best, ...others] = new Set([...named, ...inPage, ...search(words.join(" "), { isPhrase })]);
  if (best === undefined) return false;
  const options = pageOptions(context);
  const commands = others.slice(0, OTHER_SECTIONS).map(({ page, anchor }) =>
    `  sluice help ${page} ${anchor}\n`
  );
  const parts = [
    pageText(best.blocks, options),
    `${options.style.bold("The whole page:")}\n  sluice help ${best.page}\n`,
    ...commands.length > 0 ? [`${options.style.bold("Other sections:")}\n${commands.join("")}`] : [],
  ];
  await printPaged(parts.join("\n"), context);
  return true;
}
