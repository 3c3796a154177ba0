import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import ts from 'typescript';
import { Declarations, hasTag, sourceName } from './declarations.ts';

/* Renders the built declarations as Markdown: a page for each entry point, and one for the types that none exports. */

interface Section {
  readonly symbol: ts.Symbol;
  readonly name: string;
  readonly page: string;
  readonly anchor: string;
}

const UNEXPORTED = 'unexported.md';
const GROUPS = ['Functions', 'Classes', 'Constants', 'Types', 'Deprecated'] as const;
const LINK_TAG = /\{@link[\s*]+([^\s|}]+)[^}]*\}/g;
const ORIGIN = 'Generated from the type declarations. [API](../reference/api.md) lists the other pages.';

const byName = (a: { name: string }, b: { name: string }): number => a.name.localeCompare(b.name, 'en');

const link = (text: string, to: Section, from: string): string =>
  `[\`${text}\`](${to.page === from ? '' : to.page}#${to.anchor})`;

function isHiddenMember(node: ts.Node): boolean {
  if (!ts.isClassElement(node) && !ts.isTypeElement(node)) return false;
  if (node.name !== undefined && ts.isPrivateIdentifier(node.name)) return true;
  return (
    (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0 ||
    hasTag(node, 'internal')
  );
}

const commentOf = (node: ts.Node): string =>
  (node.getChildren().findLast(ts.isJSDoc)?.getText() ?? '')
    .replaceAll(/^\/\*\*\s*|\s*\*\/$/g, '')
    .replaceAll(/^ *\* ?/gm, '')
    .replaceAll(/^@(?:param|typeParam) (\w+)(?: -)?/gm, '- `$1`:')
    .replace('@deprecated', '**Deprecated.**')
    .replace('@internal', '')
    .trim();

class Reference {
  readonly #declarations: Declarations;
  readonly #sections = new Map<ts.Symbol, Section>();

  /** `entries` maps each page to its declaration file. A name that several export is described on the first page. */
  constructor(entries: ReadonlyMap<string, string>) {
    this.#declarations = new Declarations([...entries.values()]);
    for (const [page, file] of entries)
      for (const { name, target } of this.#declarations.exportsOf(file).sort(byName))
        if (!this.#sections.has(target)) this.#add(target, name, page);
    // The iteration also visits the sections that it adds.
    for (const symbol of this.#sections.keys())
      for (const target of this.#referencesOf(symbol))
        if (!this.#sections.has(target)) this.#add(target, this.#unusedName(sourceName(target.name)), UNEXPORTED);
  }

  entryPage(specifier: string, page: string, file: string): string[] {
    const exported = this.#declarations.exportsOf(file).sort(byName);
    const index = GROUPS.flatMap((group) => {
      const links = exported
        .filter(({ target }) => this.#groupOf(target) === group)
        .map(({ name, target }) => link(name, this.#sections.get(target)!, page));
      return links.length === 0 ? [] : [`**${group}:**\n${links.join(',\n')}`];
    });
    return [`# ${specifier}`, ORIGIN, ...index, ...this.sectionsOf(page)];
  }

  sectionsOf(page: string): string[] {
    const sections = [...this.#sections.values()].filter((section) => section.page === page);
    return sections.sort(byName).flatMap((section) => this.#render(section));
  }

  #add(symbol: ts.Symbol, name: string, page: string): void {
    // Markdown numbers the anchors of headings that differ only in case.
    const slug = name.toLowerCase();
    const { length } = [...this.#sections.values()].filter((s) => s.page === page && s.name.toLowerCase() === slug);
    this.#sections.set(symbol, { symbol, name, page, anchor: length === 0 ? slug : `${slug}-${length}` });
  }

  #referencesOf(symbol: ts.Symbol): ts.Symbol[] {
    const found = this.#declarations.definitionsOf(symbol).flatMap((definition) => this.#scan(definition));
    return [...new Set(found.flatMap(({ target }) => target ?? []))].filter((target) => target !== symbol);
  }

  #unusedName(name: string): string {
    return [...this.#sections.values()].some((section) => section.name === name) ? this.#unusedName(`${name}_`) : name;
  }

  #groupOf(symbol: ts.Symbol): (typeof GROUPS)[number] {
    if (symbol.declarations!.every((node) => hasTag(node, 'deprecated'))) return 'Deprecated';
    if (symbol.flags & ts.SymbolFlags.Class) return 'Classes';
    if (symbol.flags & ts.SymbolFlags.Function) return 'Functions';
    const { valueDeclaration: value } = symbol;
    if (value === undefined) return 'Types';
    return ts.isVariableDeclaration(value) && value.type && ts.isFunctionTypeNode(value.type)
      ? 'Functions'
      : 'Constants';
  }

  /** In the order of the text: the hidden members, and the names of top-level declarations with their targets. */
  #scan(node: ts.Node): { node: ts.Node; target?: ts.Symbol }[] {
    if (ts.isJSDoc(node)) return [];
    if (isHiddenMember(node)) return [{ node }];
    if (!ts.isIdentifier(node)) return node.getChildren().flatMap((child) => this.#scan(child));
    const target = this.#declarations.targetOf(node);
    return target && this.#declarations.definitionsOf(target).length > 0 ? [{ node, target }] : [];
  }

  #signature(definition: ts.Node): string {
    const { text } = definition.getSourceFile();
    let code = '';
    let position = definition.getStart();
    for (const { node, target } of this.#scan(definition)) {
      code += target
        ? text.slice(position, node.getStart()) + this.#sections.get(target)!.name
        : text.slice(position, node.pos);
      position = node.end;
    }
    return (code + text.slice(position, definition.end))
      .replace(/^declare /, '')
      .replaceAll(/^(?: {4})+/gm, (indent) => indent.slice(indent.length / 2))
      .replaceAll(LINK_TAG, '`$1`');
  }

  #prose(definition: ts.Node, page: string): string {
    return commentOf(definition).replaceAll(LINK_TAG, (_, path: string) => {
      const named = [...this.#sections.values()].filter(({ name }) => name === path.split('.')[0]);
      const target = named.find((section) => section.page === page) ?? named[0];
      return target === undefined ? `\`${path}\`` : link(path, target, page);
    });
  }

  #inherited(symbol: ts.Symbol, page: string): string[] {
    const names = new Map<Section, string[]>();
    for (const { member, owner } of this.#declarations.membersOf(symbol)) {
      const base = this.#sections.get(owner);
      if (base === undefined || owner === symbol || isHiddenMember(member)) continue;
      names.set(base, [...(names.get(base) ?? []), `\`${member.name!.getText()}\``]);
    }
    return [...names].map(([base, members]) => `Inherited from ${link(base.name, base, page)}: ${members.join(', ')}.`);
  }

  #render({ symbol, name, page }: Section): string[] {
    const definitions = this.#declarations.definitionsOf(symbol);
    if (definitions.length === 0)
      return [`## ${name}`, 'Re-exported from a [dependency](../reference/api.md#dependencies).'];
    const body = definitions.flatMap((definition) => [
      this.#prose(definition, page),
      `\`\`\`ts\n${this.#signature(definition)}\n\`\`\``,
    ]);
    const links = this.#referencesOf(symbol)
      .map((target) => this.#sections.get(target)!)
      .map((to) => link(to.name, to, page));
    const blocks = new Set([
      `## ${name}`,
      ...body,
      ...this.#inherited(symbol, page),
      links.length === 0 ? '' : `See ${links.join(', ')}.`,
    ]);
    return [...blocks].filter((block) => block !== '');
  }
}

/** Replaces `directory` with the reference of `entries`, which maps import specifiers to declaration files. */
export function writeApiReference(directory: string, entries: ReadonlyMap<string, string>): void {
  const pages = [...entries].map(([specifier, file]) => ({ specifier, file, page: `${basename(specifier)}.md` }));
  const reference = new Reference(new Map(pages.map(({ page, file }) => [page, file])));
  const write = (page: string, blocks: readonly string[]): void =>
    writeFileSync(join(directory, page), `${blocks.join('\n\n')}\n`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  for (const { specifier, page, file } of pages) write(page, reference.entryPage(specifier, page, file));
  write(UNEXPORTED, [
    '# Unexported types',
    ORIGIN,
    'Public signatures refer to these types, but you cannot import them. A trailing `_` distinguishes a type from another of the same name.',
    ...reference.sectionsOf(UNEXPORTED),
  ]);
}
