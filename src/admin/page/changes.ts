import { AclField, aclTable, OPEN } from './acl.ts';
import { base64, type PageChange, requestChange, type Znode } from './api.ts';
import { DataField } from './data-field.ts';
import { fill, h } from './dom.ts';
import { bestForm, bytesOf, shown } from './format.ts';
import { linkTo } from './links.ts';

/** A change that somebody makes in a dialog. */
interface Editing {
  readonly title: string;
  /** What the button says. */
  readonly action: string;
  readonly fields: readonly HTMLElement[];
  /** The change that the fields describe, for this version. Throws an error that tells what is wrong. */
  change(version: number): PageChange;
  readonly version?: number;
  /** What somebody else has made of it meanwhile, and the version of that. */
  conflict?(now: Znode): readonly [HTMLElement, version: number];
  /** Where the page goes on, from the path that was changed. */
  next?(path: string): string;
}

/** Buttons for what these credentials may do to a znode. */
export function changeButtons(znode: Znode, signal: AbortSignal): HTMLElement[] {
  const { may, stat = {}, isHidden } = znode;
  if (may === undefined) return [];
  const isWhole = !isHidden && (znode.data == null ? 0 : bytesOf(znode.data).length) === stat.dataLength;
  const editings: [boolean, string, () => Editing][] = [
    [may.create && stat.ephemeralOwner == null, 'New child', () => creating(znode)],
    [may.setData && isWhole, 'Edit data', () => writing(znode)],
    [may.setAcl, 'Edit ACL', () => protecting(znode)],
    [may.delete, 'Delete', () => deleting(znode)],
  ];
  return editings.flatMap(([isOffered, text, editing]) =>
    isOffered ? [h('button', { type: 'button', onclick: () => open(editing(), signal) }, text)] : [],
  );
}

function creating({ path }: Znode): Editing {
  const name = h('input', {
    required: true,
    pattern: '[^\\/]+',
    autocapitalize: 'off',
    autocomplete: 'off',
    spellcheck: 'false',
  });
  const isNumbered = h('input', { type: 'checkbox' });
  const data = new DataField(new Uint8Array());
  const acl = new AclField(OPEN);
  const more = h('details', {}, h('summary', {}, 'ACL'), acl.element);
  return {
    title: `New child of ${path}`,
    action: 'Create',
    fields: [
      h('label', {}, 'Name', name),
      h('label', {}, isNumbered, 'with the next number at its end'),
      data.element,
      more,
    ],
    change: () => ({
      kind: 'create',
      path: `${path === '/' ? '' : path}/${name.value}`,
      data: base64(data.data()),
      acl: acl.acl(),
      isSequential: isNumbered.checked,
    }),
  };
}

const dataOf = ({ data }: Znode): Uint8Array => (data == null ? new Uint8Array() : bytesOf(data));

function dataNow(znode: Znode): readonly [HTMLElement, number] {
  const data = dataOf(znode);
  const text = znode.isHidden ? '(hidden by its ACL)' : shown(data, bestForm(data));
  return [h('pre', { tabindex: 0, 'aria-label': 'Data now' }, text), Number(znode.stat?.version ?? -1)];
}

function writing(znode: Znode): Editing {
  const { path } = znode;
  const field = new DataField(dataOf(znode));
  return {
    title: `Data of ${path}`,
    action: 'Save',
    fields: [field.element],
    version: Number(znode.stat?.version),
    change: (version) => ({ kind: 'setData', path, data: base64(field.data()), version }),
    conflict: dataNow,
  };
}

function protecting({ path, acl, stat }: Znode): Editing {
  const field = new AclField(acl ?? []);
  return {
    title: `ACL of ${path}`,
    action: 'Save',
    fields: [field.element],
    version: Number(stat?.aversion),
    change: (version) => ({ kind: 'setAcl', path, acl: field.acl(), version }),
    conflict: (now) => [aclTable(now.acl ?? []), Number(now.stat?.aversion)],
  };
}

function deleting({ path, stat }: Znode): Editing {
  return {
    title: `Delete ${path}?`,
    action: 'Delete',
    fields: [],
    // Without READ the version is not known, and any is deleted.
    version: Number(stat?.version ?? -1),
    change: (version) => ({ kind: 'delete', path, version }),
    conflict: dataNow,
    next: () => path.slice(0, path.lastIndexOf('/')) || '/',
  };
}

/** Asks in a dialog until the change is made or given up. */
function open(
  { title, action, fields, change, conflict, next = (path) => path, ...from }: Editing,
  signal: AbortSignal,
): void {
  let { version = 0 } = from;
  const message = h('div', { role: 'alert' });
  const button = h('button', { class: 'main' }, action);
  const cancel = h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel');
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    button.disabled = true;
    try {
      const changed = await requestChange(change(version), leaving.signal);
      if (changed.znode === undefined) {
        dialog.close();
        return goTo(next(changed.path));
      }
      const { znode } = changed;
      if (!znode.exists || conflict === undefined) throw new Error('Somebody else has deleted it meanwhile.');
      const [now, itsVersion] = conflict(znode);
      version = itsVersion;
      fill(message, h('p', { class: 'warn' }, `Somebody else has changed it meanwhile. Version ${version} is:`), now);
      fill(button, `${action} all the same`);
    } catch (error) {
      if (!leaving.signal.aborted) fill(message, h('p', { class: 'bad' }, (error as Error).message));
    } finally {
      button.disabled = false;
    }
  };
  const form = h(
    'form',
    { onsubmit: (event) => void submit(event) },
    h('h2', { id: 'editing' }, title),
    ...fields,
    message,
    h('div', { class: 'row' }, button, cancel),
  );
  const leaving = new AbortController();
  const close = (): void => {
    leaving.abort();
    dialog.remove();
  };
  const dialog = h('dialog', { 'aria-labelledby': 'editing', onclose: close }, form);
  signal.addEventListener('abort', () => dialog.close(), { once: true });
  document.body.append(dialog);
  dialog.showModal();
}

/** Shows a znode as it is now, also if it is the one that is shown. */
function goTo(path: string): void {
  const hash = linkTo(path, undefined);
  if (location.hash === hash) dispatchEvent(new HashChangeEvent('hashchange'));
  else location.hash = hash;
}
