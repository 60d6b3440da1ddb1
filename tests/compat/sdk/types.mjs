// Prints the facts of a built SDK's exported types, one per line.
//
//   node types.mjs SDK_DIR
//
// An application constructs the inputs, so their facts also rule out a new required member.
import { createRequire } from "node:module";
import { resolve } from "node:path";

const sdk = resolve(process.argv[2]);
const ts = createRequire(`${sdk}/`)("typescript");
const INPUT = /^(Args\.|Store$|Content|Recipient|Range|\w+Options$)/;

// This module exists only in memory. It expands the generic types for every operation.
const probe = `${sdk}/probe.ts`;
const source = `
  import type * as sdk from "@homeport/client";
  export * from "@homeport/client";
  export type Args = { [O in sdk.Operation]: sdk.Args<O> };
  export type Result = { [O in sdk.Operation]: sdk.Result<O> };
  export type operations = keyof sdk.operations;
  export type paths = keyof sdk.paths;
  export type components = keyof sdk.components;`;
const options = {
  strict: true,
  module: ts.ModuleKind.NodeNext,
  lib: ["lib.es2022.d.ts", "lib.dom.d.ts"],
  types: [],
};
const host = ts.createCompilerHost(options);
host.readFile = (file) => (file === probe ? source : ts.sys.readFile(file));
const program = ts.createProgram([probe], options, host);
const checker = program.getTypeChecker();
const exported = checker
  .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(probe)))
  .map((one) => [one.name, one.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(one) : one]);

/** The object types that have facts of their own. Other facts refer to them by name. */
const names = new Map();
for (const [name, symbol] of exported) {
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  names.set(type, name);
  for (const schema of name === "Schemas" ? type.getProperties() : [])
    names.set(checker.getTypeOfSymbol(schema), `Schemas.${schema.name}`);
}

const facts = new Set();
const isBuiltIn = (symbol) =>
  symbol?.declarations?.some((one) => program.isSourceFileDefaultLibrary(one.getSourceFile()));
const isPrivate = (node) =>
  node && ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier;

function describeCall(path, signature) {
  if (isPrivate(signature.declaration)) return;
  for (let count = signature.minArgumentCount; count <= signature.parameters.length; count++)
    facts.add(`${path}: takes ${count} arguments`);
  signature.parameters.forEach((one, index) =>
    describe(`${path}(${index})`, checker.getTypeOfSymbol(one)),
  );
  describe(`${path}()`, signature.getReturnType());
}

function describeMembers(path, type) {
  const required = [];
  for (const member of type.getProperties()) {
    if (/^(__|#|prototype$)/.test(member.name)) continue;
    if (isBuiltIn(member) || isPrivate(member.valueDeclaration)) continue;
    if (!(member.flags & ts.SymbolFlags.Optional)) required.push(member.name);
    describe(`${path}.${member.name}`, checker.getTypeOfSymbol(member));
  }
  if (INPUT.test(path)) facts.add(`${path}: requires only [${required.sort()}]`);
  else for (const name of required) facts.add(`${path}.${name}: is always present`);
  for (const signature of type.getCallSignatures()) describeCall(path, signature);
  for (const signature of type.getConstructSignatures()) describeCall(`${path}.new`, signature);
}

function describe(path, type) {
  const note = (text) => facts.add(`${path}: can be \`${text}\``);
  if (type.isUnion()) {
    for (const alternative of type.types) describe(path, alternative);
  } else if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) {
    note(checker.typeToString(type));
  } else if (names.has(type) && names.get(type) !== path) {
    note(names.get(type));
  } else if (
    checker.isTupleType(type) ||
    (isBuiltIn(type.symbol) && type.symbol.name !== "__type")
  ) {
    note(type.symbol?.name ?? "tuple");
    type.typeArguments?.forEach((one, index) => describe(`${path}<${index}>`, one));
  } else if (names.has(type) || !type.isClass()) {
    // A class that is not exported is no part of the interface.
    describeMembers(path, type);
  }
}

for (const [name, symbol] of exported) {
  if (symbol.flags & ts.SymbolFlags.Type) describe(name, checker.getDeclaredTypeOfSymbol(symbol));
  if (symbol.flags & ts.SymbolFlags.Value)
    describe(`typeof ${name}`, checker.getTypeOfSymbol(symbol));
}
console.log([...facts].join("\n"));
