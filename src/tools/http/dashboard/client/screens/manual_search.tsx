/** @jsxImportSource preact */
/** The results of a search in the manual. The browser builds the index, so that a search does not delay the broker. */

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { messageOf } from "../../../../../common/core/errors.ts";
import type { Block } from "../../../../../manual/markdown.ts";
import type { ManualSearch } from "../../../../../manual/search.ts";
import { path, request } from "../api.ts";
import { Note, Panel, textTools } from "../parts/basics.tsx";
import { Table } from "../parts/table.tsx";
import { hrefOf } from "../state/route.ts";

const MAX_RESULTS = 20;

/** The manual does not change while the dashboard is open, so it is indexed once. */
let cached: ManualSearch | null = null;

async function loadIndex(
  names: readonly string[],
  { indexManual }: NonNullable<ReturnType<typeof textTools>>,
): Promise<ManualSearch> {
  const load = async (name: string) =>
    [name, await request<Block[]>("GET", `/dashboard/manual${path(name)}`)] as const;
  return cached ??= indexManual(new Map(await Promise.all(names.map(load))));
}

export function SearchResults({ query, pageNames }: { query: string; pageNames: readonly string[] }) {
  const search = useSignal(cached);
  const problem = useSignal<string | null>(null);
  const tools = textTools();
  useEffect(() => {
    if (tools === null) return;
    void loadIndex(pageNames, tools).then(
      (index) => search.value = index,
      (error) => problem.value = messageOf(error),
    );
  }, [tools]);
  if (problem.value !== null) return <Note tone="bad">{problem.value}</Note>;
  if (search.value === null) return <p>Searching…</p>;
  const results = search.value(query).slice(0, MAX_RESULTS);
  if (results.length === 0) return <p>No section matches.</p>;
  return (
    <Panel flush>
      <Table label="Search results">
        {results.map(({ page, anchor, title, pageTitle }, rank) => (
          <tr key={rank}>
            <td>
              <a href={hrefOf(["manual", page, anchor])}>{title}</a>
            </td>
            <td>{pageTitle}</td>
          </tr>
        ))}
      </Table>
    </Panel>
  );
}
