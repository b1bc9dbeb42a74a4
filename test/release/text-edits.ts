// Declarations as text with changes in them.

import { type Node, SyntaxKind } from "typescript/ast";

export interface TextEdit {
  /** Offsets in the source file. */
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** The text of `node` after those of `edits` that fall into it, without comments. */
export function editedText(node: Node, edits: readonly TextEdit[]): string {
  const source = node.getSourceFile().text;
  const end = node.getEnd();
  let at = node.getStart();
  let text = "";
  const own = edits.filter(({ from, to }) => from >= at && to <= end);
  for (const edit of own.sort((a, b) => a.from - b.from)) {
    text += source.slice(at, edit.from) + edit.text;
    at = edit.to;
  }
  text += source.slice(at, end);
  return text.replace(/\/\*\*.*?\*\/\s*/gs, "");
}

type Method = Node & { readonly name: Node };

/** Makes methods, with all their overloads, properties that hold a function. */
export function methodEdits(node: Node): TextEdit[] {
  const edits: TextEdit[] = [];
  const visit = (parent: Node): void => {
    let previous: Method | undefined;
    parent.forEachChild((child) => {
      const isMethod =
        child.kind === SyntaxKind.MethodDeclaration || child.kind === SyntaxKind.MethodSignature;
      const method = isMethod ? (child as Method) : undefined;
      if (previous !== undefined && previous.name.getText() !== method?.name.getText()) {
        edits.push({ from: previous.getEnd(), to: previous.getEnd(), text: " };" });
      }
      if (method !== undefined) {
        edits.push(openingOf(method, previous?.name.getText() === method.name.getText()));
      }
      previous = method;
      visit(child);
    });
    if (previous !== undefined) {
      edits.push({ from: previous.getEnd(), to: previous.getEnd(), text: " };" });
    }
  };
  visit(node);
  return edits;
}

function openingOf(method: Method, isOverload: boolean): TextEdit {
  const from = method.name.getStart();
  const end = method.name.getEnd();
  const to = method.getSourceFile().text[end] === "?" ? end + 1 : end;
  const name = method.getSourceFile().text.slice(from, to);
  return { from, to, text: isOverload ? "" : `${name}: { ` };
}
