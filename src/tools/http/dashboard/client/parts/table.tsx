/** @jsxImportSource preact */
/** The table of all lists, which sorts, filters and pages its rows. */

import { useSignal } from "@preact/signals";
import { type ComponentChildren, isValidElement, toChildArray } from "preact";
import { visible } from "../../../../../common/core/text/visible.ts";
import { count } from "../format.ts";
import { useAddress } from "../state/route.ts";
import { Button, Empty, Panel } from "./basics.tsx";
import { TextField } from "./fields.tsx";

/** The markup of a table. It scrolls horizontally in a narrow window, also with the keyboard. */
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
  /** The CSS class of the column: `number` aligns it to the right, and `wrap` lets its text break. */
  readonly class?: string;
  /** Whether the header is visible only to screen readers. Such a column is not sorted. */
  readonly isHeadHidden?: boolean;
}

type Value = string | number | null | undefined;

/** A function of a row, or the name of one of its fields. */
type Getter<T, V> = ((row: T) => V) | { [Name in keyof T]-?: T[Name] extends V ? Name : never }[keyof T];

const get = <T, V>(getter: Getter<T, V>, row: T) =>
  typeof getter === "function" ? getter(row) : row[getter] as V;

interface CellColumn<T> extends Head {
  readonly cell: Getter<T, ComponentChildren>;
  /** The value to sort and filter by; by default the text of the cell. */
  readonly value?: Getter<T, Value>;
}

interface NumberColumn<T> extends Head {
  readonly number: Getter<T, number | null | undefined>;
  /** By default, the number is shown as a count. */
  format?(value: number | null | undefined): string;
}

export type Column<T> = CellColumn<T> | NumberColumn<T>;

function withCell<T>(column: Column<T>): CellColumn<T> {
  if ("cell" in column) return column;
  const { head, number, format = count } = column;
  const value = (row: T) => get<T, number | null | undefined>(number, row);
  return { head, class: "number", value, cell: (row) => format(value(row)) };
}

export function HeadCell({ head, class: look, isHeadHidden }: Head) {
  return <th class={look}>{isHeadHidden ? <span class="hidden">{head}</span> : head}</th>;
}

function textOf(content: ComponentChildren): string {
  return toChildArray(content).map((one) => isValidElement(one) ? textOf(one.props.children) : one).join("");
}

const valueOf = <T,>({ value, cell }: CellColumn<T>, row: T) =>
  value ? get<T, Value>(value, row) : textOf(get(cell, row));

/** Of the numbers, only a partition is searched, and it must match as a whole. */
function matches<T>(column: CellColumn<T>, row: T, wanted: string): boolean {
  const text = `${valueOf(column, row) ?? ""}`.toLowerCase();
  if (column.class === "number") return column.head === "Partition" && text === wanted;
  return !column.isHeadHidden && text.includes(wanted);
}

const collator = new Intl.Collator("en", { numeric: true });

/** An unknown value is smaller than all others. */
function compare(a: Value, b: Value): number {
  if (typeof a === "string" || typeof b === "string") return collator.compare(`${a ?? ""}`, `${b ?? ""}`);
  return Math.sign((a ?? -Infinity) - (b ?? -Infinity)) || 0;
}

const PAGE_ROWS = 100;
/** A list with more rows than this has a field to filter it. */
const FEW_ROWS = 10;
/** A longer text may break anywhere, so that it leaves the other columns in view. */
const SHORT_TEXT = 24;

interface ListProps<T> {
  readonly label: string;
  readonly class?: string;
  readonly rows: readonly T[];
  readonly columns: readonly Column<NoInfer<T>>[];
  /** The key that identifies a row. */
  readonly keyOf: Getter<NoInfer<T>, string | number>;
  /** The head of the column that is sorted at first, after a minus for descending order. */
  readonly order?: string;
  /** The message for a list without rows. */
  readonly empty?: string;
  /** Whether the list is the subject of its page, whose URL then holds its filter and order. */
  readonly isMain?: boolean;
  /** Whether the page has a field of its own that filters the rows. */
  readonly isFiltered?: boolean;
}

export function List<T>(
  { label, class: look, rows, keyOf, order = "", empty = "None", isMain, isFiltered, ...list }: ListProps<T>,
) {
  const find = useAddress(isMain && !isFiltered ? "find" : null);
  const sort = useAddress(isMain ? "sort" : null, order);
  const page = useSignal(0);
  if (rows.length === 0) return <Empty title={empty} />;
  const columns = list.columns.map(withCell);
  const wanted = find.value.trim().toLowerCase();
  const matching = rows.filter((row) => wanted === "" || columns.some((one) => matches(one, row, wanted)));
  const isDown = sort.value.startsWith("-");
  const by = columns.find(({ head }) => head === sort.value.replace(/^-/, ""));
  const sorted = matching.map((row) => ({ row, value: by && valueOf(by, row) }))
    .sort((a, b) => (isDown ? -1 : 1) * compare(a.value, b.value));
  const last = Math.max(0, Math.ceil(sorted.length / PAGE_ROWS) - 1);
  const current = Math.min(page.value, last);
  const shown = sorted.slice(current * PAGE_ROWS, (current + 1) * PAGE_ROWS);
  const heads = columns.map((column) => {
    if (column.isHeadHidden || rows.length === 1) return <HeadCell key={column.head} {...column} />;
    const direction = column !== by ? "none" : isDown ? "descending" : "ascending";
    const choose = () => {
      sort.value = (column === by ? !isDown : column.class === "number") ? `-${column.head}` : column.head;
      page.value = 0;
    };
    return (
      <th key={column.head} class={column.class} aria-sort={direction}>
        <button type="button" class="sort" onClick={choose}>{column.head}</button>
      </th>
    );
  });
  const targets = {
    First: 0,
    Previous: Math.max(0, current - 1),
    Next: Math.min(last, current + 1),
    Last: last,
  };
  return (
    <>
      {!isFiltered && (isMain || rows.length > FEW_ROWS || wanted !== "") && (
        <TextField label={isMain ? "Find" : `Find in ${label}`} type="search" value={find} class="find" />
      )}
      {shown.length === 0
        ? <Empty title="No row matches" />
        : (
          <Table label={label} class={look} heads={heads}>
            {shown.map(({ row }) => (
              <tr key={get(keyOf, row)}>
                {columns.map((one) => <Cell key={one.head} column={one} row={row} />)}
              </tr>
            ))}
          </Table>
        )}
      {last > 0 && (
        <div class="row more" role="group" aria-label={`Pages of ${label}`}>
          <span class="quiet">
            Rows {count(current * PAGE_ROWS + 1)} to {count(current * PAGE_ROWS + shown.length)} of{" "}
            {count(sorted.length)}
          </span>
          {Object.entries(targets).map(([name, target]) => (
            <Button
              key={name}
              disabled={target === current}
              onClick={() => page.value = target}
            >
              {name}
            </Button>
          ))}
        </div>
      )}
    </>
  );
}

/** A list in a panel of its own, which is left out without rows unless there is a message for that. */
export function ListPanel<T>(
  { title, aside, ...list }: ListProps<T> & { title?: string; aside?: ComponentChildren },
) {
  if (list.rows.length === 0 && list.empty === undefined) return null;
  return (
    <Panel title={title ?? list.label} aside={aside} flush>
      <List {...list} />
    </Panel>
  );
}

function Cell<T>({ column, row }: { column: CellColumn<T>; row: T }) {
  const content = get(column.cell, row);
  const look = column.class ?? (`${valueOf(column, row)}`.length > SHORT_TEXT ? "wrap" : undefined);
  // Names from the cluster may contain control characters.
  return <td class={look}>{typeof content === "string" ? visible(content) : content}</td>;
}

/** The limit of a list that the server cuts, and the button that raises it up to `most`. */
export function useLimit(first: number, most: number) {
  const noted = useAddress("limit", String(first));
  const limit = Number(noted.value);
  const raise = () => noted.value = String(Math.min(most, limit * 10));
  const button = limit < most && (
    <div class="more">
      <Button onClick={raise}>Load more</Button>
    </div>
  );
  return { limit, button };
}
