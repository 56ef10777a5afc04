import { ModifierFlags, type Node, SyntaxKind } from 'typescript/ast';
import {
  type Checker,
  ElementFlags,
  type Signature,
  SymbolFlags,
  type Type,
  TypeFlags,
  TypeFormatFlags,
  type Symbol as TypeScriptSymbol,
} from 'typescript/sync';
import type { Export, ObjectShape, Shape, SignatureShape } from '../compare/type-shape.ts';

/** Packages whose generic aliases compute a type from one of ours, such as `Pick` and `Static`. */
const TYPE_OPERATORS = /\/lib\.[\w.]+\.d\.ts$|\/node_modules\/typebox\//;

const fileOf = (symbol: TypeScriptSymbol): string => symbol.declarations[0]?.path ?? '';
const isForeign = (symbol: TypeScriptSymbol): boolean => /\/node_modules\/|\/lib\.[\w.]+\.d\.ts$/.test(fileOf(symbol));
const byText = (a: Shape, b: Shape): number => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);

/** Converts the types of the TypeScript checker to shapes, and collects the definitions of the named ones. */
export class ShapeBuilder {
  readonly definitions: Record<string, Shape> = {};
  private readonly checker: Checker;
  /** The definition names of declared types, by type ID. */
  private readonly names = new Map<number, string>();
  /** The positional names of type parameters, by type ID. */
  private readonly typeParameters = new Map<number, string>();
  private readonly started = new Set<string>();
  /** The anonymous types that are being expanded. One that contains itself is given a name. */
  private readonly expanding = new Set<number>();

  constructor(checker: Checker) {
    this.checker = checker;
  }

  /** Reserves the name of an exported type, so that all uses refer to it. Call this for all exports before `export`. */
  reserve(symbol: TypeScriptSymbol): void {
    if (!(symbol.flags & SymbolFlags.Type) || isForeign(symbol)) return;
    const type = this.checker.getDeclaredTypeOfSymbol(symbol);
    if (!type.isIntrinsicType() && !type.isLiteralType()) this.nameOf(type, symbol.name);
  }

  export(symbol: TypeScriptSymbol, isTypeOnly: boolean): Export {
    const hasValue = !isTypeOnly && (symbol.flags & SymbolFlags.Value) !== 0;
    const value = hasValue ? { value: this.shape(this.checker.getTypeOfSymbol(symbol)) } : {};
    if (!(symbol.flags & SymbolFlags.Type)) return value;
    if (isForeign(symbol)) return { ...value, type: { external: symbol.name } };
    const parameters = this.declareTypeParameters(symbol);
    const type = this.shape(this.checker.getDeclaredTypeOfSymbol(symbol));
    if (parameters.length === 0) return { ...value, type };
    const required = parameters.filter((parameter) => parameter.isTypeParameter() && !parameter.getDefault());
    return { ...value, type, generics: this.constraints(parameters), requiredGenerics: required.length };
  }

  private shape(type: Type): Shape {
    if (type.isErrorType()) throw new Error('An exported type does not compile. Fix the errors of `tsc -p .` first.');
    if (type.isIntrinsicType()) return type.intrinsicName;
    if (type.flags & TypeFlags.Boolean) return 'boolean';
    // Record a string literal with white space as `string`: it is a description or a message, which may be reworded.
    if (type.isStringLiteralType()) return /\s/.test(type.value) ? 'string' : JSON.stringify(type.value);
    if (type.isTemplateLiteralType() && type.texts.some((text) => /\s/.test(text))) return 'string';
    // Record a single number literal as `number`: it is the value of a constant, which may be tuned. `unionOf` keeps
    // the numbers of a union.
    if (type.isNumberLiteralType()) return 'number';
    if (type.isTypeParameter()) return type.isThisType ? 'this' : (this.typeParameters.get(type.id) ?? this.text(type));
    return this.named(type) ?? this.anonymous(type);
  }

  private named(type: Type): Shape | undefined {
    const alias = type.getAliasSymbol();
    if (alias !== undefined && !isForeign(alias)) {
      const declared = this.checker.getDeclaredTypeOfSymbol(alias);
      // The result of a conditional or mapped alias cannot be derived by substitution, so it is expanded instead.
      if (declared === type || !isComputed(declared) || isComputed(type)) {
        return this.reference(alias, declared, type.getAliasTypeArguments());
      }
    }
    const reserved = this.names.get(type.id);
    const symbol = type.getSymbol();
    const isDeclared = type.isClassOrInterface() || (type.isTypeReference() && !type.isTupleType());
    if (isDeclared && symbol !== undefined && !isForeign(symbol)) {
      return this.reference(symbol, this.checker.getDeclaredTypeOfSymbol(symbol), this.typeArguments(type));
    }
    if (reserved !== undefined) return this.define(reserved, type);
    return undefined;
  }

  private reference(symbol: TypeScriptSymbol, declared: Type, args: readonly Type[]): Shape {
    const name = this.nameOf(declared, symbol.name);
    if (!this.started.has(name)) this.declareTypeParameters(symbol);
    return { ...this.define(name, declared), ...this.args(args) };
  }

  private define(name: string, type: Type): { ref: string } {
    if (!this.started.has(name)) {
      this.started.add(name);
      this.definitions[name] = type.isClassOrInterface() ? this.object(type) : this.structure(type);
    }
    return { ref: name };
  }

  private nameOf(type: Type, preferred: string): string {
    const known = this.names.get(type.id);
    if (known !== undefined) return known;
    const taken = new Set(this.names.values());
    let name = preferred;
    for (let count = 2; taken.has(name); count++) name = `${preferred}~${count}`;
    this.names.set(type.id, name);
    return name;
  }

  private anonymous(type: Type): Shape {
    if (this.expanding.has(type.id)) return this.define(this.nameOf(type, 'Recursive'), type);
    this.expanding.add(type.id);
    const shape = this.structure(type);
    this.expanding.delete(type.id);
    return shape;
  }

  private structure(type: Type): Shape {
    const alias = type.getAliasSymbol();
    if (alias !== undefined && isForeign(alias) && (isComputed(type) || !TYPE_OPERATORS.test(fileOf(alias)))) {
      return { external: alias.name, ...this.args(type.getAliasTypeArguments()) };
    }
    if (type.isUnionType()) return this.unionOf(type.getTypes());
    if (type.isTupleType()) return this.tuple(this.checker.getTypeArguments(type), type.getTarget());
    if (type.isIntersectionType()) {
      const parts = type.getTypes();
      const isPlain = parts.every((part) => part.isObjectType() && !isComputed(part));
      return isPlain ? this.object(type) : { external: 'Intersection', ...this.args(parts) };
    }
    if (!type.isObjectType() || isComputed(type)) return this.text(type);
    const symbol = type.getSymbol();
    const isDeclared = symbol !== undefined && symbol.flags & (SymbolFlags.Class | SymbolFlags.Interface);
    if (isDeclared && isForeign(symbol)) return { external: symbol.name, ...this.args(this.typeArguments(type)) };
    return this.object(type);
  }

  private unionOf(types: readonly Type[]): Shape {
    const shapes = types.map((type) => (type.isNumberLiteralType() ? String(type.value) : this.shape(type)));
    const union = [...new Map(shapes.map((shape) => [JSON.stringify(shape), shape])).values()].sort(byText);
    return union.length > 1 ? { union } : (union[0] ?? 'never');
  }

  private tuple(elements: readonly Type[], target: { readonly elementFlags: readonly ElementFlags[] }): Shape {
    // Record a tuple of string literals as an array, because a constant list of names may grow.
    if (elements.every((element) => element.isStringLiteralType())) {
      return { external: 'ReadonlyArray', args: [this.unionOf(elements)] };
    }
    if (elements.every((element) => element.isNumberLiteralType()))
      return { external: 'ReadonlyArray', args: ['number'] };
    const suffix = (flags: ElementFlags) =>
      flags & ElementFlags.Required ? '' : flags & ElementFlags.Optional ? '?' : '...';
    return {
      external: `Tuple[${target.elementFlags.map((flags, index) => `${index}${suffix(flags)}`)}]`,
      ...this.args(elements),
    };
  }

  private object(type: Type): ObjectShape {
    const isClass = ((type.getSymbol()?.flags ?? 0) & SymbolFlags.Class) !== 0;
    const members: [string, Shape][] = [];
    let nominal = false;
    for (const property of type.getProperties()) {
      if (isClass && (property.name === 'prototype' || isForeign(property))) continue;
      if (isClass && isPrivate(property.valueDeclaration?.resolve())) {
        nominal = true;
        continue;
      }
      // The internal name of a property with a symbol as its key ends in a number that differs between runs.
      const name = property.name.replace(/^(?:__|\W)@(\w+)@\d+$/, '[$1]');
      const optional = property.flags & SymbolFlags.Optional ? '?' : '';
      // A member that a dependency declares is recorded by name only, which keeps the Kubernetes types out.
      const isInherited = isForeign(property) && !TYPE_OPERATORS.test(fileOf(property));
      const shape = isInherited ? 'inherited' : this.shape(this.checker.getNonMissingTypeOfSymbol(property));
      members.push([`${name}${optional}`, shape]);
    }
    for (const { keyType, valueType } of type.getIndexInfos())
      members.push([`[${this.text(keyType)}]?`, this.shape(valueType)]);
    for (const base of isClass && type.isClassOrInterface() ? (type.getBaseTypes() ?? []) : []) {
      const symbol = base.getSymbol();
      if (symbol !== undefined && isForeign(symbol)) members.push([`[extends ${symbol.name}]`, 'unknown']);
    }
    const calls = type.getCallSignatures().map((signature) => this.signature(signature));
    const constructors = type
      .getConstructSignatures()
      .filter((signature) => !isPrivate(signature.declaration?.resolve()))
      .map((signature) => this.signature(signature));
    return {
      members: Object.fromEntries(members.sort(([a], [b]) => (a < b ? -1 : 1))),
      ...(calls.length > 0 && { calls }),
      ...(constructors.length > 0 && { constructors }),
      ...(nominal && { nominal }),
    };
  }

  private signature(signature: Signature): SignatureShape {
    const generics = signature.getTypeParameters();
    for (const [index, parameter] of generics.entries()) {
      // The constructor of a generic class shares the type parameters of the class.
      this.typeParameters.set(parameter.id, `${signature.isConstruct ? '$' : '#'}${index}`);
    }
    const symbols = signature.getParameters().slice(0, signature.hasRestParameter ? -1 : undefined);
    const isRequired = (symbol: TypeScriptSymbol): boolean => {
      const declaration = symbol.valueDeclaration?.resolve() as
        | { questionToken?: Node; initializer?: Node }
        | undefined;
      return declaration?.questionToken === undefined && declaration?.initializer === undefined;
    };
    return {
      ...(generics.length > 0 && { generics: this.constraints(generics) }),
      parameters: symbols.map((_, index) => this.shape(this.checker.getParameterType(signature, index))),
      required: symbols.findLastIndex(isRequired) + 1,
      ...(signature.hasRestParameter && { rest: this.shape(this.checker.getParameterType(signature, symbols.length)) }),
      returns: this.shape(signature.getReturnType()),
    };
  }

  /** Names the type parameters of a declaration by position, so that renaming one has no effect. */
  private declareTypeParameters(symbol: TypeScriptSymbol): Type[] {
    const declaration = symbol.declarations.find(({ kind }) => kind !== SyntaxKind.VariableDeclaration)?.resolve();
    const nodes = (declaration as { typeParameters?: readonly Node[] } | undefined)?.typeParameters ?? [];
    const parameters = Array.from(nodes, (node) => this.checker.getTypeAtLocation(node));
    for (const [index, parameter] of parameters.entries()) this.typeParameters.set(parameter.id, `$${index}`);
    return parameters;
  }

  private constraints(parameters: readonly Type[]): Shape[] {
    return parameters.map((parameter) => {
      const constraint = parameter.isTypeParameter() ? parameter.getConstraint() : undefined;
      return constraint === undefined ? 'unknown' : this.shape(constraint);
    });
  }

  /** The type arguments of a class or interface, without the implicit one for `this`. */
  private typeArguments(type: Type): readonly Type[] {
    if (!type.isTypeReference()) return [];
    return this.checker.getTypeArguments(type).slice(0, type.getTarget().getTypeParameters().length);
  }

  private args(types: readonly Type[]): { args?: Shape[] } {
    return types.length === 0 ? {} : { args: types.map((type) => this.shape(type)) };
  }

  private text(type: Type): string {
    if (type.isUniqueESSymbolType()) return 'symbol';
    return this.checker.typeToString(type, undefined, TypeFormatFlags.NoTruncation | TypeFormatFlags.InTypeAlias);
  }
}

/** Whether the members of a type depend on a type argument that is not known yet. */
function isComputed(type: Type): boolean {
  const keys = type.isMappedType() ? type.getConstraintType() : type;
  const parts = keys.isUnionType() && keys !== type ? keys.getTypes() : [keys];
  return parts.some((part) => (part.flags & (TypeFlags.InstantiableNonPrimitive | TypeFlags.Index)) !== 0);
}

function isPrivate(declaration: Node | undefined): boolean {
  const { name, modifierFlags = 0 } = (declaration ?? {}) as { name?: Node; modifierFlags?: number };
  return name?.kind === SyntaxKind.PrivateIdentifier || (modifierFlags & ModifierFlags.Private) !== 0;
}
