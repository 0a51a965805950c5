/** @jsxImportSource preact */
/** The Manual screen. It shows the same pages as `sluice help`, loaded from the node that serves the dashboard. */

import { useEffect } from "preact/hooks";
import { anchorOf, type Block, plainText, type Span, type Text } from "../../../../../manual/markdown.ts";
import { path } from "../api.ts";
import { Note, PageHead, Panel, WithCode } from "../parts/basics.tsx";
import { TextField } from "../parts/fields.tsx";
import { Table } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf, route, useAddress } from "../state/route.ts";
import { SearchResults } from "./manual_search.tsx";

interface PageEntry {
  readonly name: string;
  readonly brief: string;
}

/** The prefix of the ids of headings, which keeps them apart from the ids of the dashboard itself. */
const SECTION = "manual-";

function SpanView({ span }: { span: Span }) {
  if (span.kind === "text") return <>{span.text}</>;
  if (span.kind === "code") return <code>{span.text}</code>;
  if (span.kind === "bold") return <strong>{span.text}</strong>;
  const text = <WithCode text={span.text} />;
  const link = /^(?:([\w-]+)\.md)?(?:#(.+))?$/.exec(span.target);
  if (link !== null) {
    const [, page = route.value.path[1]!, section] = link;
    return <a href={hrefOf(["manual", page, ...section === undefined ? [] : [section]])}>{text}</a>;
  }
  return span.target.startsWith("http") ? <a href={span.target}>{text}</a> : text;
}

function spansOf(text: Text) {
  return text.map((span, index) => <SpanView key={index} span={span} />);
}

function blocksOf(blocks: readonly Block[]) {
  return blocks.map((block, index) => <BlockView key={index} block={block} />);
}

function BlockView({ block }: { block: Block }) {
  switch (block.kind) {
    case "heading": {
      const Heading = block.level === 2 ? "h2" : "h3";
      return <Heading id={SECTION + anchorOf(block.text)}>{spansOf(block.text)}</Heading>;
    }
    case "paragraph":
      return <p>{spansOf(block.text)}</p>;
    case "code":
      return <pre tabIndex={0}>{block.text}</pre>;
    case "list": {
      const items = block.items.map((item, index) => <li key={index}>{blocksOf(item)}</li>);
      return block.isNumbered ? <ol>{items}</ol> : <ul>{items}</ul>;
    }
    case "table":
      return (
        <Table
          label={block.heads.map(plainText).join(", ")}
          heads={block.heads.map((head, column) => <th key={column}>{spansOf(head)}</th>)}
        >
          {block.rows.map((row, index) => (
            <tr key={index}>{row.map((cell, column) => <td key={column}>{spansOf(cell)}</td>)}</tr>
          ))}
        </Table>
      );
  }
}

function Contents() {
  const { response: pages, problem } = useResponse<readonly PageEntry[]>("/dashboard/manual", {
    everyMs: Infinity,
  });
  const query = useAddress("find");
  const isSearching = query.value.trim() !== "";
  return (
    <>
      <PageHead title="Manual" lead="The same pages as in a terminal: sluice help PAGE." />
      {problem && <Note tone="bad">{problem}</Note>}
      <div class="stack">
        <TextField label="Search the manual" type="search" value={query} />
        {pages && isSearching && (
          <SearchResults
            query={query.value}
            pageNames={pages.map(({ name }) => name)}
          />
        )}
        {pages && !isSearching && (
          <Panel flush>
            <Table label="Pages of the manual">
              {pages.map(({ name, brief }) => (
                <tr key={name}>
                  <td>
                    <a href={hrefOf(["manual", name])}>{name}</a>
                  </td>
                  <td>{brief}</td>
                </tr>
              ))}
            </Table>
          </Panel>
        )}
      </div>
    </>
  );
}

function Page({ name }: { name: string }) {
  const { response, problem } = useResponse<readonly Block[]>(`/dashboard/manual${path(name)}`, {
    everyMs: Infinity,
  });
  const section = route.value.path[2];
  useEffect(() => document.getElementById(`${SECTION}${section}`)?.scrollIntoView(), [response, section]);
  if (problem) return <Note tone="bad">{problem}</Note>;
  if (response === null) return null;
  const [title, ...blocks] = response;
  return (
    <>
      <PageHead
        title={title?.kind === "heading" ? plainText(title.text) : name}
        crumb={{ label: "Manual", href: hrefOf(["manual"]) }}
      />
      <Panel>
        <article class="prose">{blocksOf(blocks)}</article>
      </Panel>
    </>
  );
}

export function Manual() {
  const name = route.value.path[1];
  return name === undefined ? <Contents /> : <Page key={name} name={name} />;
}
