/** Describes how untyped text, such as a CSV cell, becomes the JSON of a value of a schema. */

export interface CellType {
  /** Whether the value can be a JSON string. Otherwise the text is read as a number, a boolean or other JSON. */
  readonly isText: boolean;
  /** The meaning of an empty cell: an empty string, null, or a missing field, which may have a default. */
  readonly empty: "text" | "null" | "missing";
  /** Set if the value is a date, a time of day or a timestamp that is stored as a number. */
  readonly time?: "dateOrTime" | "timestamp" | undefined;
}

export interface CellTypes {
  /** The type of the whole key or value. */
  readonly whole: CellType;
  /** The types of the top-level fields. */
  readonly fields: readonly (readonly [name: string, type: CellType])[];
}

export const TEXT_CELL: CellType = { isText: true, empty: "text" };
