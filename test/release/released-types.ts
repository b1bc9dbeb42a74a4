// The declarations behind the names that a package exports, copied out of its .d.ts files together
// with those that they need; see make-surface.ts for what is changed in them.

import {
  type ClassDeclaration,
  type ClassElement,
  type Identifier,
  type Node,
  SyntaxKind,
} from "typescript/ast";
import { type Project, SymbolFlags, type Symbol as TypeSymbol } from "typescript/sync";
import { editedText, methodEdits, type TextEdit } from "./text-edits.ts";

interface Copy {
  readonly name: string;
  readonly symbol: TypeSymbol;
  /** What it is called today, for what is exported: `client.Client`. */
  today: string | undefined;
  /** Whether a type speaks of the value (`typeof`). */
  isValueNeeded: boolean;
}

/** All are empty for a type without parameters. */
interface TypeParameters {
  readonly parameters: string;
  readonly args: string;
  readonly canBeLeftOut: boolean;
}

/** A name that a type refers to stands in one of these. */
const references: ReadonlySet<SyntaxKind> = new Set([
  SyntaxKind.TypeReference,
  SyntaxKind.ExpressionWithTypeArguments,
  SyntaxKind.TypeQuery,
  SyntaxKind.QualifiedName,
]);

export class ReleasedTypes {
  readonly #project: Project;
  readonly #folder: string;
  readonly #copies = new Map<number, Copy>();
  readonly #names = new Set<string>();
  readonly #exports = new Map<string, [name: string, copy: Copy][]>();

  /** `folder` has the declarations of the release; all others are of libraries. */
  constructor(project: Project, folder: string) {
    this.#project = project;
    this.#folder = folder;
  }

  /** All that the module at `path` exports; `entry` is what the program calls today's module. */
  addEntry(entry: string, path: string, omitted: readonly string[]): void {
    const { program, checker } = this.#project;
    const file = program.getSourceFile(path);
    const module = file === undefined ? undefined : checker.getSymbolAtLocation(file);
    if (module === undefined) {
      throw new Error(`${path} exports nothing`);
    }
    const kept = checker.getExportsOfModule(module).filter(({ name }) => !omitted.includes(name));
    const found = kept.map((symbol): [string, Copy] => {
      const copy = this.#copyOf(this.#target(symbol));
      copy.today ??= `${entry}.${symbol.name}`;
      return [symbol.name, copy];
    });
    found.sort(([a], [b]) => (a < b ? -1 : 1));
    this.#exports.set(entry, found);
  }

  /** The program: the copies, and that today's exports fit them. */
  program(commit: string, imports: readonly string[]): string {
    const declarations: string[] = [];
    // Grows on the way, by what the copies refer to.
    for (const copy of this.#copies.values()) {
      const isValueWanted = copy.today !== undefined || copy.isValueNeeded;
      const nodes = this.#nodesOf(copy.symbol).filter(
        ({ kind }) => isValueWanted || kind !== SyntaxKind.VariableStatement,
      );
      declarations.push(...nodes.map((node) => this.#declaration(copy, node)));
    }
    const checks = [...this.#exports].flatMap(([entry, found]) => [
      "",
      `// ${entry}`,
      ...found.flatMap(([name, copy]) => this.#checksOf(`${entry}.${name}`, copy)),
    ]);
    return [
      `// What ${commit} exported, by make-surface.ts. It compiles only while all of it is there.`,
      "",
      'import { fits, forAll, has, type Options, type Same } from "../fits.ts";',
      ...imports,
      ...checks,
      "",
      ...declarations,
      "",
    ].join("\n");
  }

  #copyOf(symbol: TypeSymbol): Copy {
    const known = this.#copies.get(symbol.id);
    if (known !== undefined) {
      return known;
    }
    const stem = symbol.name === "default" ? "defaultExport" : symbol.name;
    let name = stem;
    for (let other = 2; this.#names.has(name); other++) {
      name = `${stem}${other}`;
    }
    this.#names.add(name);
    const copy: Copy = { name, symbol, today: undefined, isValueNeeded: false };
    this.#copies.set(symbol.id, copy);
    return copy;
  }

  #target(symbol: TypeSymbol): TypeSymbol {
    const isAlias = (symbol.flags & SymbolFlags.Alias) !== 0;
    return isAlias ? this.#project.checker.getAliasedSymbol(symbol) : symbol;
  }

  #nodesOf(symbol: TypeSymbol): Node[] {
    return symbol.declarations.map((handle) => {
      const node = handle.resolve(this.#project);
      if (node === undefined) {
        throw new Error(`${symbol.name} has no declaration`);
      }
      // A constant stands in a list, and that in a statement.
      return node.kind === SyntaxKind.VariableDeclaration ? node.parent.parent : node;
    });
  }

  #checksOf(today: string, { name, symbol }: Copy): string[] {
    const { Class, Function, Value, Interface, TypeAlias } = SymbolFlags;
    const is = (flags: SymbolFlags): boolean => (symbol.flags & flags) !== 0;
    const checks: string[] = [];
    if (is(Value)) {
      checks.push(`fits<typeof ${name}, typeof ${today}>();`);
    }
    if (is(Function)) {
      const [then, now] = [name, today].map((one) => `Options<{ it: typeof ${one} }>`);
      checks.push(`has<${then}, ${now}>();`);
    }
    if (this.#isChoice(symbol)) {
      return [...checks, `fits<${today}, ${name}>();`];
    }
    const checkOf = (args: string): string =>
      is(Class)
        ? `fits<${name}${args}, ${today}${args}>()`
        : `has<keyof ${name}${args}, keyof ${today}${args}>()`;
    if (is(Class | Interface | TypeAlias)) {
      const { parameters, args, canBeLeftOut } = this.#parametersOf(symbol);
      if (is(Class)) {
        const any = args.replace(/\w+/g, "any");
        checks.push(`has<Options<${name}${any}>, Options<${today}${any}>>();`);
      }
      if (args === "" || canBeLeftOut) {
        checks.push(`${checkOf("")};`);
      }
      if (args !== "") {
        checks.push(`forAll(${parameters.replace(/>$/, ",>")}() => ${checkOf(args)});`);
      }
    }
    return checks;
  }

  /** The type parameters of a declaration as they stand there, and their names as arguments. */
  #parametersOf(symbol: TypeSymbol): TypeParameters {
    const [node] = this.#nodesOf(symbol);
    const isType = (symbol.flags & (SymbolFlags.Type | SymbolFlags.Class)) !== 0;
    const list = isType ? (node as ClassDeclaration).typeParameters : undefined;
    if (node === undefined || list === undefined) {
      return { parameters: "", args: "", canBeLeftOut: false };
    }
    const edits = this.#nameEdits(node);
    const texts = list.map((one) => editedText(one, edits));
    return {
      parameters: `<${texts.join(", ")}>`,
      args: `<${list.map(({ name }) => name.text).join(", ")}>`,
      canBeLeftOut: list.every(({ defaultType }) => defaultType !== undefined),
    };
  }

  /** Whether it is a choice of texts. */
  #isChoice(symbol: TypeSymbol): boolean {
    const type = this.#aliased(symbol);
    return (
      type?.isUnionType() === true && type.getTypes().every((one) => one.isStringLiteralType())
    );
  }

  /** "number" for a number that only a name tells from others; undefined for all other types. */
  #brandedOf(symbol: TypeSymbol): string | undefined {
    const type = this.#aliased(symbol);
    const [first] = type?.isIntersectionType() === true ? type.getTypes() : [];
    return first?.isIntrinsicType() === true ? first.intrinsicName : undefined;
  }

  #aliased(
    symbol: TypeSymbol,
  ): ReturnType<Project["checker"]["getDeclaredTypeOfSymbol"]> | undefined {
    const isAlias = (symbol.flags & SymbolFlags.TypeAlias) !== 0;
    return isAlias ? this.#project.checker.getDeclaredTypeOfSymbol(symbol) : undefined;
  }

  #declaration(copy: Copy, node: Node): string {
    if (node.kind === SyntaxKind.ClassDeclaration) {
      return this.#classText(copy, node as ClassDeclaration);
    }
    const text = editedText(node, [...this.#nameEdits(node), ...methodEdits(node)]).replace(
      /^(?:export )?(?:declare |default )?/,
      "",
    );
    const head = /^(function|const|interface|type) \w+/;
    const isType = /^(?:interface|type) /.test(text);
    return `export ${isType ? "" : "declare "}${text.replace(head, `$1 ${copy.name}`)}`;
  }

  /** An interface for what instances have, and a constant for the class itself. */
  #classText({ name, today }: Copy, node: ClassDeclaration): string {
    const isHidden = (member: ClassElement): boolean =>
      /^(?:#|private |protected )/.test(member.getText());
    const members = node.members.filter((member) => !isHidden(member));
    const isStatic = (member: ClassElement): boolean => member.getText().startsWith("static ");
    const isConstructor = ({ kind }: ClassElement): boolean => kind === SyntaxKind.Constructor;
    const methods = methodEdits(node);
    const text = (part: Node): string => editedText(part, [...this.#nameEdits(part), ...methods]);
    const instance = members.filter((member) => !isStatic(member) && !isConstructor(member));
    const generic = this.#parametersOf(this.#symbolOf(node));
    const { parameters, args } = generic;
    const heritage = (node.heritageClauses ?? []).map(text);
    const bases = heritage.map((one) => one.replace(/^(?:extends|implements) /, "")).join(", ");
    // An interface takes no initializer, which a constant field has in place of its type.
    const body = instance
      .map((member) => text(member).replace(/^(readonly \w+) =/, "$1:"))
      .join("\n");
    const extending =
      bases === "" ? "" : ` extends ${bases.replace(/import\(\S+\)\.\w+/, "Same<$&>")}`;
    const head = `${name}${unusedMarked(generic, bases + body)}${extending}`;
    const shape = `export interface ${head} {\n${body}\n}`;
    if (today === undefined) {
      return shape;
    }
    const made = members.filter(isConstructor).filter((member) => this.#isPublic(member));
    const news = made.map((member) =>
      text(member).replace(/^constructor(\(.*\));$/s, `new ${parameters}$1: ${today}${args};`),
    );
    const statics = members.filter(isStatic).map((member) => text(member).replace("static ", ""));
    const type =
      news.length + statics.length === 0
        ? `abstract new (...args: never) => unknown`
        : `{\n${[...news, ...statics].join("\n")}\n}`;
    return `${shape}\nexport declare const ${name}: ${type};`;
  }

  #symbolOf(node: ClassDeclaration): TypeSymbol {
    const symbol =
      node.name === undefined ? undefined : this.#project.checker.getSymbolAtLocation(node.name);
    if (symbol === undefined) {
      throw new Error("a class without a name");
    }
    return symbol;
  }

  /** Whether a constructor takes only what users of the package can name. */
  #isPublic(constructor: Node): boolean {
    return this.#referencesIn(constructor).every(({ target }) => {
      const copy = this.#copies.get(target.id);
      return !this.#isOwn(target) || copy?.today !== undefined;
    });
  }

  #isOwn(symbol: TypeSymbol): boolean {
    return (
      symbol.declarations[0]?.path.startsWith(this.#folder.toLowerCase()) === true ||
      symbol.declarations[0]?.path.startsWith(this.#folder) === true
    );
  }

  /** What the names in a declaration become: those of the copies, or today's. */
  #nameEdits(node: Node): TextEdit[] {
    return this.#referencesIn(node).flatMap(({ name, symbol, target }) => {
      const text = this.#isOwn(target) ? this.#nameOf(target) : this.#libraryName(symbol, target);
      const copy = this.#copies.get(target.id);
      if (copy !== undefined && name.parent.kind === SyntaxKind.TypeQuery) {
        copy.isValueNeeded = true;
      }
      return text === undefined ? [] : [{ from: name.getStart(), to: name.getEnd(), text }];
    });
  }

  #nameOf(target: TypeSymbol): string {
    const branded = this.#brandedOf(target);
    if (branded !== undefined) {
      return branded;
    }
    const isChoice = this.#isChoice(target);
    if (isChoice && this.#copies.get(target.id)?.today === undefined) {
      console.log(`choices of ${target.name} are not compared: nothing exports it`);
      return "any";
    }
    const copy = this.#copyOf(target);
    const isTodays = (target.flags & SymbolFlags.Class) !== 0 || isChoice;
    return isTodays ? (copy.today ?? copy.name) : copy.name;
  }

  /** Undefined for what is global. */
  #libraryName(symbol: TypeSymbol, target: TypeSymbol): string | undefined {
    if (symbol === target) {
      return undefined;
    }
    let node: Node | undefined = symbol.declarations[0]?.resolve(this.#project);
    while (node !== undefined && node.kind !== SyntaxKind.ImportDeclaration) {
      node = node.parent;
    }
    const from = /from ("[^"]+")/.exec(node?.getText() ?? "")?.[1];
    return from === undefined ? undefined : `import(${from}).${target.name}`;
  }

  #referencesIn(
    node: Node,
  ): { readonly name: Node; readonly symbol: TypeSymbol; readonly target: TypeSymbol }[] {
    const names: Identifier[] = [];
    const visit = (child: Node): void => {
      if (child.kind === SyntaxKind.Identifier && references.has(child.parent.kind)) {
        const { parent } = child;
        const isRight =
          parent.kind === SyntaxKind.QualifiedName &&
          (parent as unknown as { readonly right: Node }).right === child;
        if (!isRight) {
          names.push(child as Identifier);
        }
      }
      child.forEachChild(visit);
    };
    node.forEachChild(visit);
    const symbols = this.#project.checker.getSymbolAtLocation(names);
    return names.flatMap((name, at) => {
      const symbol = symbols[at];
      const isParameter = ((symbol?.flags ?? 0) & SymbolFlags.TypeParameter) !== 0;
      return symbol === undefined || isParameter
        ? []
        : [{ name, symbol, target: this.#target(symbol) }];
    });
  }
}

/** Type parameters of which only private members made use have to begin with "_". */
function unusedMarked({ parameters, args }: TypeParameters, usedIn: string): string {
  const names = args.match(/\w+/g) ?? [];
  const unused = names.filter(
    (name) => `${parameters} ${usedIn}`.match(new RegExp(`\\b${name}\\b`, "g"))?.length === 1,
  );
  return unused.reduce(
    (text, name) => text.replace(new RegExp(`\\b${name}\\b`), `_${name}`),
    parameters,
  );
}
