/** Resolves the names of types in a schema (Protobuf's language specification, "Type names"). */

import { type DescFile, isFieldSet } from "@bufbuild/protobuf";
import { nestedTypes, protoCamelCase } from "@bufbuild/protobuf/reflect";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProto_Type as Type,
  FieldDescriptorProtoSchema,
  type FileDescriptorProto,
} from "@bufbuild/protobuf/wkt";

import { SchemaError } from "../schema.ts";

/** Makes all type names in a schema fully qualified, with a leading dot. Throws {@link SchemaError}. */
export function resolveNames(file: FileDescriptorProto, imports: readonly DescFile[]): void {
  const names = new Names();
  for (const imported of visibleIn(imports)) names.addImport(imported);
  names.declare(file.package, file);
  names.resolveIn(file.package, file);
}

/** Returns `files` and all files that they import publicly, directly or indirectly. */
export function visibleIn(files: readonly DescFile[]): ReadonlySet<DescFile> {
  const visible = new Set(files);
  // Follows public imports transitively: the loop also visits the files that it adds to the set.
  for (const { proto, dependencies } of visible) {
    const names = proto.publicDependency.map((index) => proto.dependency[index]);
    for (const imported of dependencies) if (names.includes(imported.proto.name)) visible.add(imported);
  }
  return visible;
}

/** A .proto file or a message. Types can be declared inside both. */
interface Scope {
  readonly messageType?: readonly DescriptorProto[];
  readonly nestedType?: readonly DescriptorProto[];
  readonly enumType: readonly EnumDescriptorProto[];
  readonly field?: readonly FieldDescriptorProto[];
  readonly extension: readonly FieldDescriptorProto[];
}

type Kind = "message" | "enum" | "value";

class Names {
  readonly #kinds = new Map<string, Kind>();

  addImport(file: DescFile): void {
    for (const type of nestedTypes(file)) {
      if (type.kind === "message" || type.kind === "enum") this.#kinds.set(type.typeName, type.kind);
    }
  }

  declare(scope: string, { messageType, nestedType, enumType }: Scope): void {
    for (const message of messageType ?? nestedType ?? []) {
      this.#add(inScope(scope, message.name), "message");
      this.declare(inScope(scope, message.name), message);
    }
    for (const { name, value: values } of enumType) {
      this.#add(inScope(scope, name), "enum");
      // As in C++, the values of an enum belong to the scope that encloses the enum.
      for (const value of values) this.#add(inScope(scope, value.name), "value");
    }
  }

  #add(name: string, kind: Kind): void {
    if (this.#kinds.has(name)) throw new SchemaError(`${name} is declared twice`);
    this.#kinds.set(name, kind);
  }

  resolveIn(scope: string, declarations: Scope & Partial<Pick<FileDescriptorProto, "service">>): void {
    const { messageType, nestedType, field: fields, extension, service: services } = declarations;
    for (const message of messageType ?? nestedType ?? []) {
      this.resolveIn(inScope(scope, message.name), message);
    }
    for (const field of [...fields ?? [], ...extension]) {
      if (field.jsonName === "") field.jsonName = protoCamelCase(field.name);
      if (isFieldSet(field, FieldDescriptorProtoSchema.field.extendee)) {
        field.extendee = this.#resolve(scope, field.extendee, "message");
      }
      if (field.typeName === "") continue;
      field.typeName = this.#resolve(scope, field.typeName);
      if (this.#kinds.get(field.typeName.slice(1)) === "enum") field.type = Type.ENUM;
    }
    for (const service of services ?? []) {
      for (const method of service.method) {
        method.inputType = this.#resolve(scope, method.inputType, "message");
        method.outputType = this.#resolve(scope, method.outputType, "message");
      }
    }
  }

  /** Resolves a type name to its fully qualified name, searching from the innermost scope outwards. */
  #resolve(scope: string, name: string, wanted?: "message"): string {
    const candidates = name.startsWith(".") ? [name.slice(1)] : candidatesFor(scope, name);
    for (const candidate of candidates) {
      const kind = this.#kinds.get(candidate);
      if (kind === "message" || (kind === "enum" && wanted === undefined)) return `.${candidate}`;
    }
    const where = scope === "" ? "" : ` in ${scope}`;
    throw new SchemaError(
      `${name}${where} is not a known ${wanted ?? "type"} in this schema or its imports`,
    );
  }
}

/** The full names that `name` may stand for in a scope, the innermost first. */
export function* candidatesFor(scope: string, name: string): Iterable<string> {
  for (let around = scope; around !== ""; around = around.slice(0, Math.max(0, around.lastIndexOf(".")))) {
    yield `${around}.${name}`;
  }
  yield name;
}

export function inScope(scope: string, name: string): string {
  return scope === "" ? name : `${scope}.${name}`;
}
