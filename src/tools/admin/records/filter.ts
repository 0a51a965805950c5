/**
 * The record filter language of the dashboard, the REST API and `sluice consume`. A filter is a JavaScript expression
 * about one record, in a restricted syntax. The jsep library parses the filter, and each syntax node is compiled to a
 * closure. The filter text is never executed as code, and the work per record is limited.
 */

import arrow from "@jsep-plugin/arrow";
import regex from "@jsep-plugin/regex";
import jsep from "jsep";
import { messageOf, UsageError } from "../../../common/core/errors.ts";
import type { ReadableRecord } from "../../registry/reading/readable_records.ts";
import {
  hasElement,
  isLong,
  isNumeric,
  multiply,
  numberOf,
  numeric,
  operators,
  parseTime,
  plain,
  primitive,
  Scope,
  textMethods,
} from "./filter_values.ts";
import { FieldScanner, NEEDS_PARSING } from "./field_scanner.ts";

jsep.plugins.register(arrow, regex);

const MAX_LENGTH = 2_000;
/**
 * Limits for regular expressions in a filter:
 *
 * - `MAX_PATTERN_SIZE` is the maximum number of instructions in a compiled expression.
 * - `PATTERN_COST` is the cost of running one instruction on one input character. Costs count toward the filter's cost
 *   limit for each record.
 */
const MAX_PATTERN_SIZE = 1_000;
const PATTERN_COST = 4;
/**
 * The cost of visiting one array element is this factor times the length of the filter text. Costs count toward the
 * filter's cost limit for each record.
 */
const ELEMENT_COST = 2;
/** The cost of an operator on a number that JavaScript would round. */
const LONG_NUMBER_COST = 100;
const COMPARISON = /^[<>=!]=*$/;

export interface Filter {
  /**
   * Returns whether the record matches the filter; null if that depends on a key or value that could not be decoded,
   * or on a time that could not be read.
   * Throws {@link UsageError} if testing the record exceeds the cost limit.
   */
  matches(record: ReadableRecord, partition: number): boolean | null;
  /** If the filter requires `key == "..."`, this is the required key. Otherwise it is null. */
  readonly exactKey: string | null;
  /** Whether the filter evaluates an expression, which needs the 64-bit integers of Protobuf as numbers. */
  readonly hasExpression: boolean;
}

type Node = jsep.Expression;
type Evaluate = (scope: Scope) => unknown;
type Patterns = typeof import("re2js").RE2JS;

const variables: Readonly<Record<string, Evaluate>> = {
  key: (scope) => scope.key,
  value: (scope) => scope.value,
  headers: (scope) => scope.headers,
  timestamp: (scope) => scope.record.timestamp,
  partition: (scope) => scope.partition,
  offset: (scope) => scope.record.offset,
  undefined: () => undefined,
};

const invalid = (reason: string) => new UsageError(`invalid filter: ${reason}`);

function lookUp<T>(
  table: Readonly<Record<string, T>>,
  name: string,
  what: string,
  more: readonly string[] = [],
): T {
  if (Object.hasOwn(table, name)) return table[name]!;
  throw invalid(`unknown ${what} "${name}"; expected one of ${[...Object.keys(table), ...more].join(" ")}`);
}

/** Parses and compiles a filter expression. Throws {@link UsageError} if the expression is invalid. */
export async function parseFilter(text: string): Promise<Filter> {
  if (text.length > MAX_LENGTH) {
    throw invalid(`it has ${text.length} characters; expected at most ${MAX_LENGTH}`);
  }
  let root: Node;
  try {
    root = jsep(text);
  } catch (error) {
    throw invalid(
      `${messageOf(error)}${
        /[^=!<>]=[^=>]/.test(text) ? "; a single = is not supported: use == to compare values" : ""
      }`,
    );
  }
  const patterns = text.includes("/") ? (await import("re2js")).RE2JS : null;
  const evaluate = new Compiler(patterns, text.length).condition(root);
  return {
    matches(record, partition) {
      let scope = new Scope(record, partition, false);
      let isMatch = Boolean(evaluate(scope));
      if (scope.needsExact) {
        scope = new Scope(record, partition, true);
        isMatch = Boolean(evaluate(scope));
      }
      if (!isMatch && scope.hasUnreadTime) return null;
      return scope.undecoded === "unused" || (isMatch && scope.undecoded === "read") ? isMatch : null;
    },
    exactKey: exactKeyOf(root),
    hasExpression: true,
  };
}

function exactKeyOf(node: Node): string | null {
  if (node.type !== "BinaryExpression") return null;
  const { operator, left, right } = node as jsep.BinaryExpression;
  if (operator === "&&") return exactKeyOf(left) ?? exactKeyOf(right);
  const [name, literal] = left.type === "Identifier" ? [left, right] : [right, left];
  const isKey = /^===?$/.test(operator) && name["name"] === "key" && typeof literal["value"] === "string";
  return isKey ? literal["value"] as string : null;
}

/** The names in an expression such as `value.a.b`; null for any other expression. */
function valuePathOf(node: Node): string[] | null {
  if (node.type !== "MemberExpression") return node["name"] === "value" ? [] : null;
  const { object, property, computed } = node as jsep.MemberExpression;
  const name = String(property["name"]);
  const path = computed || !/^\w+$/.test(name) ? null : valuePathOf(object);
  return path && [...path, name];
}

/**
 * Decodes the escape sequences of a string literal. jsep's own decoding is not used, because it supports only a few
 * escape sequences.
 */
function textOfLiteral(raw: string): string {
  const simple: Readonly<Record<string, string>> = {
    n: "\n",
    r: "\r",
    t: "\t",
    b: "\b",
    f: "\f",
    v: "\v",
    0: "\0",
  };
  return raw.slice(1, -1).replaceAll(
    /\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|u\{(10[\da-fA-F]{4}|[\da-fA-F]{1,5})\}|(.))/gs,
    (_, x?: string, u?: string, braced?: string, other?: string) =>
      other === undefined ? String.fromCodePoint(parseInt((x ?? u ?? braced)!, 16)) : simple[other] ?? other,
  );
}

class Compiler {
  readonly #patterns: Patterns | null;
  readonly #elementCost: number;
  /** The parameters of the enclosing arrow functions. */
  readonly #parameters: string[] = [];
  readonly #conditions = new Set<Node>();

  constructor(patterns: Patterns | null, filterLength: number) {
    this.#patterns = patterns;
    this.#elementCost = ELEMENT_COST * filterLength;
  }

  /**
   * Compiles a node that is used as a boolean. A `Date.parse` in that position tests whether a text is a time, so its
   * failure does not make the filter's result unknown.
   */
  condition(node: Node): Evaluate {
    this.#conditions.add(node);
    return this.compile(node);
  }

  compile(node: Node): Evaluate {
    switch (node.type) {
      case "Literal":
        return this.#literal(node as jsep.Literal);
      case "Identifier":
        return this.#variable((node as jsep.Identifier).name);
      case "MemberExpression":
        return this.#field(node as jsep.MemberExpression);
      case "CallExpression":
        return this.#call(node as jsep.CallExpression);
      case "UnaryExpression":
        return this.#unary(node as jsep.UnaryExpression);
      case "BinaryExpression":
        return this.#binary(node as jsep.BinaryExpression);
      case "ConditionalExpression": {
        const { test, consequent, alternate } = node as jsep.ConditionalExpression;
        const [condition, yes, no] = [
          this.condition(test),
          this.compile(consequent),
          this.compile(alternate),
        ];
        return (scope) => condition(scope) ? yes(scope) : no(scope);
      }
      case "ArrayExpression": {
        const elements = (node as jsep.ArrayExpression).elements.map((one) =>
          this.compile(one ?? { type: "Hole" })
        );
        return (scope) => elements.map((element) => element(scope));
      }
      case "Compound":
        throw invalid("the filter must be exactly one expression; combine conditions with && or ||");
      default:
        throw invalid(`unsupported syntax: ${node.type}`);
    }
  }

  #literal({ value, raw }: jsep.Literal): Evaluate {
    if (value instanceof RegExp) {
      throw invalid(
        `a regular expression cannot be used alone; call its test method, as in ${raw}.test(key)`,
      );
    }
    const constant = typeof value === "number"
      ? numberOf(raw)
      : typeof value === "string"
      ? textOfLiteral(raw)
      : value;
    return () => constant;
  }

  #variable(name: string): Evaluate {
    const depth = this.#parameters.lastIndexOf(name);
    return depth < 0 ? lookUp(variables, name, "name") : (scope) => scope.elements[depth];
  }

  /** Compiles the access to a field. One such as `value.a.b` is first tried without parsing the value. */
  #field(node: jsep.MemberExpression): Evaluate {
    const parsed = this.#member(node);
    const path = this.#parameters.includes("value") ? null : valuePathOf(node);
    if (path === null) return parsed;
    const scanner = new FieldScanner(path);
    return (scope) => {
      const field = scope.scanValue(scanner);
      return field === NEEDS_PARSING ? parsed(scope) : field;
    };
  }

  #member({ object, property, computed }: jsep.MemberExpression): Evaluate {
    const owner = this.compile(object);
    const name: Evaluate = computed ? this.compile(property) : () => property["name"];
    return (scope) => scope.fieldOf(owner(scope), name(scope));
  }

  #unary({ operator, argument }: jsep.UnaryExpression): Evaluate {
    const operand = operator === "!" ? this.condition(argument) : this.compile(argument);
    return lookUp<Evaluate>(
      {
        "!": (scope) => !operand(scope),
        "-": (scope) => multiply(primitive(operand(scope)), -1),
        "+": (scope) => numeric(primitive(operand(scope))),
      },
      operator,
      "operator",
    );
  }

  /** Whether a node is `timestamp` or a call of `Date.parse`. */
  #isTime(node: Node): boolean {
    return (node["name"] === "timestamp" && !this.#parameters.includes("timestamp")) ||
      ((node["callee"] as Node | undefined)?.["object"] as Node | undefined)?.["name"] === "Date";
  }

  /** Compiles one operand of a binary expression. A string literal that is compared with a time must be a time. */
  #operand(node: Node, operator: string, other: Node): Evaluate {
    const isTime = COMPARISON.test(operator) && this.#isTime(other) && typeof node["value"] === "string" &&
      !/^\d{5,}$/.test(node["value"]);
    return isTime ? this.#time({ type: "Identifier", name: "Date" }, node) : this.compile(node);
  }

  #binary(node: jsep.BinaryExpression): Evaluate {
    if (node.operator === "&&" || node.operator === "||") {
      this.#conditions.add(node.left);
      if (this.#conditions.has(node)) this.#conditions.add(node.right);
    }
    const left = this.#operand(node.left, node.operator, node.right);
    const right = this.#operand(node.right, node.operator, node.left);
    if (node.operator === "&&") return (scope) => left(scope) && right(scope);
    if (node.operator === "||") return (scope) => left(scope) || right(scope);
    if (node.operator === "??") return (scope) => left(scope) ?? right(scope);
    const operate = lookUp(operators, node.operator, "operator", ["&&", "||", "??"]);
    const isComparison = COMPARISON.test(node.operator);
    const hasTime = this.#isTime(node.left) || this.#isTime(node.right);
    return (scope) => {
      let a = left(scope);
      let b = right(scope);
      if (typeof a === "string") scope.spend(a.length);
      if (typeof b === "string") scope.spend(b.length);
      if (isLong(a) || isLong(b)) scope.spend(LONG_NUMBER_COST);
      if (isComparison && typeof a === "string" && isNumeric(b)) a = scope.timeOrText(a, hasTime);
      if (isComparison && typeof b === "string" && isNumeric(a)) b = scope.timeOrText(b, hasTime);
      return operate(primitive(a), primitive(b));
    };
  }

  #call(node: jsep.CallExpression): Evaluate {
    const { callee, arguments: given } = node;
    if (callee.type !== "MemberExpression" || callee["computed"]) {
      throw invalid('only methods can be called, as in key.startsWith("eu-")');
    }
    const { object, property } = callee as jsep.MemberExpression;
    const name = String(property["name"]);
    const isSpecial = ["some", "every", "test", "parse"].includes(name);
    const method = isSpecial
      ? null
      : lookUp(textMethods, name, "method", ["some", "every", "test", "Date.parse"]);
    const expected = method === null ? 1 : method.length - 1;
    if (given.length !== expected) {
      throw invalid(`${name} has ${given.length} arguments; expected ${expected}`);
    }
    if (name === "parse") return this.#time(object, given[0]!, this.#conditions.has(node));
    if (name === "test") return this.#test(object, given[0]!);
    const owner = this.compile(object);
    if (method === null) return this.#quantifier(name as "some" | "every", owner, given[0]!);
    const argument = expected === 0 ? () => "" : this.compile(given[0]!);
    return (scope) => {
      const value = owner(scope);
      if (name === "includes" && Array.isArray(value)) {
        scope.spend(value.length * ELEMENT_COST);
        return hasElement(value, argument(scope));
      }
      const [text, part] = [scope.textOf(value), scope.textOf(argument(scope))];
      return text === null || part === null ? undefined : method(text, part);
    };
  }

  /** Compiles `Date.parse(text)`. A time without a time zone is read as UTC. */
  #time(owner: Node, argument: Node, isTested = false): Evaluate {
    if (owner["name"] !== "Date") throw invalid("parse can be called only on Date, as in Date.parse(text)");
    if (argument.type === "Literal") {
      const ms = parseTime(String(argument["value"]));
      if (ms === null) {
        throw invalid(`invalid time ${argument["raw"]}; expected one such as "2026-01-31T12:00:00Z"`);
      }
      return () => ms;
    }
    const text = this.compile(argument);
    return (scope) => {
      // A missing or empty field has no time, so it hides no match.
      const given = scope.textOf(text(scope)) ?? "";
      const ms = parseTime(given);
      if (ms === null && given !== "" && !isTested) scope.hasUnreadTime = true;
      return ms ?? NaN;
    };
  }

  /** Compiles `/pattern/.test(text)`. Uses RE2, whose run time is linear in the length of the text. */
  #test({ value }: Node, argument: Node): Evaluate {
    if (!(value instanceof RegExp)) {
      throw invalid("test can be called only on a regular expression, as in /^eu-/.test(key)");
    }
    if (/[^imsu]/.test(value.flags)) {
      throw invalid(`unsupported flags "${value.flags}"; expected i, m, s or u`);
    }
    const flags = value.flags.replace("u", "");
    let pattern;
    try {
      const source = this.#patterns!.translateRegExp(value.source);
      pattern = this.#patterns!.compile(flags === "" ? source : `(?${flags})${source}`);
    } catch (error) {
      throw invalid(`unsupported regular expression ${value}: ${messageOf(error)}`);
    }
    const size = pattern.programSize();
    if (size > MAX_PATTERN_SIZE) throw invalid(`the regular expression ${value} is too large`);
    const subject = this.compile(argument);
    return (scope) => {
      const text = scope.textOf(subject(scope));
      if (text === null) return false;
      scope.spend(text.length * size * PATTERN_COST);
      return pattern.test(text);
    };
  }

  /** Compiles `list.some(item => condition)` or `list.every(...)`. The result is false if `list` is not an array. */
  #quantifier(name: "some" | "every", owner: Evaluate, callback: Node): Evaluate {
    const [parameter, ...others] = (callback["params"] ?? []) as Node[];
    if (parameter?.type !== "Identifier" || others.length > 0) {
      throw invalid(`${name} expects a function, as in value.items.${name}(item => item.price > 5)`);
    }
    const depth = this.#parameters.push(parameter["name"] as string) - 1;
    const condition = this.condition(callback["body"] as Node);
    this.#parameters.pop();
    return (scope) => {
      const list = owner(scope);
      return Array.isArray(list) && list[name]((element) => {
        scope.spend(this.#elementCost);
        scope.elements[depth] = plain(element);
        return condition(scope);
      });
    };
  }
}
