import { transform } from 'esbuild';
import ts from 'typescript';

/** Doc comments, indented line comments and indentation. The comments that name the source files are not indented. */
const DISPENSABLE = /^ *\/\*\*.*?\*\/\n?|^ +\/\/[^\n]*\n|^ +/gms;

/** The ranges of the outermost template literals, in which a line can start. */
function templatesIn(code: string): [start: number, end: number][] {
  const file = ts.createSourceFile('chunk.js', code, ts.ScriptTarget.Latest);
  const ranges: [number, number][] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isTemplateLiteral(node)) ranges.push([node.getStart(file), node.end]);
    else ts.forEachChild(node, visit);
  };
  visit(file);
  return ranges;
}

/**
 * Makes built code smaller, and keeps its names and line breaks. The declarations have the public doc comments. Those of
 * p-queue also have emoji, and V8 keeps a script with any such character in two bytes per character.
 */
export async function compacted(original: string, path: string): Promise<string> {
  const templates = templatesIn(original).filter(([start, end]) => original.slice(start, end).includes('\n'));
  const code = original.replaceAll(DISPENSABLE, (text, at: number) =>
    templates.some(([start, end]) => start < at && at < end) ? text : '',
  );
  const [before, after] = await Promise.all(
    [original, code].map((text) => transform(text, { minifyWhitespace: true })),
  );
  if (before.code !== after.code) throw new Error(`compacting ${path} has changed its code`);
  return code;
}
