import type { AclEntry } from '../page-views.ts';
import { button, h, note, table } from './dom.ts';

const PERMISSIONS = [
  [1, 'read'],
  [2, 'write'],
  [4, 'create'],
  [8, 'delete'],
  [16, 'admin'],
] as const;
const SCHEMES = ['world', 'auth', 'digest', 'ip', 'sasl', 'x509'];

export const OPEN: readonly AclEntry[] = [{ scheme: 'world', id: 'anyone', perms: 31 }];

export function aclTable(acl: readonly AclEntry[]): HTMLElement {
  const permitted = (perms: number): string =>
    PERMISSIONS.flatMap(([bit, name]) => ((perms & bit) === 0 ? [] : [name])).join(', ');
  const rows = acl.map(({ scheme, id, perms }) => [
    h('span', { class: 'identity' }, `${scheme}:${id}`),
    permitted(perms),
  ]);
  return h('div', { class: 'acl' }, table(['identity', 'permissions'], rows));
}

/** An editor for an ACL, with one row per entry. */
export class AclField {
  readonly #rows = h('div');
  readonly element = h(
    'div',
    {},
    this.#rows,
    button('Add an entry', () => this.#add({ scheme: 'auth', id: '', perms: 31 }).focus()),
    note('The scheme auth stands for the credentials in use on this page.'),
  );
  readonly #entries = new Map<HTMLElement, () => AclEntry>();

  constructor(acl: readonly AclEntry[]) {
    for (const entry of acl) this.#add(entry);
  }

  acl(): AclEntry[] {
    if (this.#entries.size === 0) throw new Error('An ACL needs at least one entry.');
    return [...this.#entries.values()].map((read) => read());
  }

  #add({ scheme, id, perms }: AclEntry): HTMLElement {
    const schemes = SCHEMES.includes(scheme) ? SCHEMES : [scheme, ...SCHEMES];
    const options = schemes.map((one) => h('option', { selected: one === scheme }, one));
    const who = h('input', { value: id, 'aria-label': 'Id', autocapitalize: 'off', autocomplete: 'off' });
    const kind = h('select', { 'aria-label': 'Scheme', onchange: () => settle() }, ...options);
    // The schemes `world` and `auth` have one id each, so fill it in and disable the field.
    const settle = (): void => {
      const only = { world: 'anyone', auth: '' }[kind.value];
      who.disabled = only !== undefined;
      if (only !== undefined) who.value = only;
    };
    settle();
    const boxes = PERMISSIONS.map(([bit, name]) => {
      const box = h('input', { type: 'checkbox', checked: (perms & bit) !== 0 });
      return { bit, box, label: h('label', {}, box, name) };
    });
    const remove = (): void => {
      this.#entries.delete(row);
      row.remove();
    };
    const away = h('button', { type: 'button', 'aria-label': 'Remove this entry', onclick: remove }, '×');
    const row = h(
      'div',
      { class: 'row entry', role: 'group', 'aria-label': 'Entry' },
      kind,
      who,
      away,
      h('div', { class: 'row' }, ...boxes.map(({ label }) => label)),
    );
    this.#entries.set(row, () => ({
      scheme: kind.value,
      id: who.value,
      perms: boxes.reduce((sum, { bit, box }) => sum + (box.checked ? bit : 0), 0),
    }));
    this.#rows.append(row);
    return kind;
  }
}
