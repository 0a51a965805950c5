/** @jsxImportSource preact */
/** Tables: a generic table, a paged table described by its columns, and a sortable table. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { visible } from "../../../../../common/core/text/visible.ts";
import { count } from "../format.ts";
import { useAddress } from "../state/route.ts";

/** A table that scrolls horizontally in a narrow window, also with the keyboard. `heads` are its `th` elements. */
export function Table(
  { label, heads, class: look, children }: {
    label: string;
    heads?: ComponentChildren;
    class?: string | undefined;
    children: ComponentChildren;
  },
) {
  return (
    <div class="scroll" role="region" aria-label={label} tabIndex={0}>
      <table class={look}>
        {heads && (
          <thead>
            <tr>{heads}</tr>
          </thead>
        )}
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

interface Head {
  readonly head: string;
  /** The CSS class of the column, such as `number` for right-aligned numbers. */
  readonly class?: string;
  /** Whether the header is visible only to screen readers. Used for a column that needs no label. */
  readonly isHeadHidden?: boolean;
}

export interface Column<T> extends Head {
  cell(row: T): ComponentChildren;
}

export function headsOf(columns: readonly Head[]) {
  return columns.map(({ head, class: look, isHeadHidden }) => (
    <th key={head} class={look}>{isHeadHidden ? <span class="hidden">{head}</span> : head}</th>
  ));
}

interface RowsProps<T> {
  readonly label: string;
  readonly class?: string;
  readonly rows: readonly T[];
  /** The key that identifies a row. */
  readonly keyOf: (row: NoInfer<T>) => string | number;
}

/** Escapes control characters in a text cell, because names from the cluster may contain them. */
const shown = (cell: ComponentChildren) => typeof cell === "string" ? visible(cell) : cell;

const PAGE_ROWS = 100;

export function ColumnTable<T>(
  { label, class: look, rows, keyOf, columns, heads = headsOf(columns) }: RowsProps<T> & {
    columns: readonly Column<NoInfer<T>>[];
    heads?: ComponentChildren;
  },
) {
  const chosen = useSignal(0);
  const last = Math.max(0, Math.ceil(rows.length / PAGE_ROWS) - 1);
  const page = Math.min(chosen.value, last);
  const from = page * PAGE_ROWS;
  const to = Math.min(from + PAGE_ROWS, rows.length);
  const targets = { First: 0, Previous: Math.max(0, page - 1), Next: Math.min(last, page + 1), Last: last };
  return (
    <>
      <Table label={label} class={look} heads={heads}>
        {rows.slice(from, to).map((row) => (
          <tr key={keyOf(row)}>
            {columns.map(({ head, class: look, cell }) => <td key={head} class={look}>{shown(cell(row))}
            </td>)}
          </tr>
        ))}
      </Table>
      {last > 0 && (
        <div class="row more" role="group" aria-label={`Pages of ${label}`}>
          <span class="quiet">Rows {count(from + 1)} to {count(to)} of {count(rows.length)}</span>
          {Object.entries(targets).map(([name, target]) => (
            <button
              key={name}
              type="button"
              class="button"
              disabled={target === page}
              onClick={() => chosen.value = target}
            >
              {name}
            </button>
          ))}
        </div>
      )}
    </>
  );
}

export interface SortableColumn<T> extends Head {
  /** The column's name in the URL. */
  readonly id: string;
  /** The value to sort by. */
  value(row: T): string | number;
  /** The cell's content, if it differs from the value. */
  cell?(row: T): ComponentChildren;
}

/**
 * A table that the user sorts with its column headers. The URL holds the sort order; for example, `-lag` puts the
 * largest lag first. `order` is the default sort order. Numeric columns start in descending order.
 */
export function SortedTable<T>(
  { rows, columns, order, ...others }: RowsProps<T> & {
    columns: readonly SortableColumn<T>[];
    order: string;
  },
) {
  const chosen = useAddress("sort", order);
  const isDown = chosen.value.startsWith("-");
  const by = columns.find(({ id }) => id === chosen.value.replace(/^-/, "")) ?? columns[0]!;
  const sorted = rows.toSorted((a, b) => (isDown ? -1 : 1) * compare(by.value(a), by.value(b)));
  const heads = columns.map((column) => {
    const isOn = column === by;
    const isNextDown = isOn ? !isDown : column.class === "number";
    return (
      <th
        key={column.id}
        class={column.class}
        aria-sort={isOn ? isDown ? "descending" : "ascending" : "none"}
      >
        <button
          type="button"
          class="sort"
          data-on={isOn ? isDown ? "down" : "up" : undefined}
          onClick={() => chosen.value = isNextDown ? `-${column.id}` : column.id}
        >
          {column.head}
        </button>
      </th>
    );
  });
  const cells = columns.map(({ value, cell = value, ...column }) => ({ ...column, cell }));
  return <ColumnTable {...others} rows={sorted} columns={cells} heads={heads} />;
}

function compare(a: string | number, b: string | number): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
