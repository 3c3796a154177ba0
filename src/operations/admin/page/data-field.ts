import { button, fill, h } from './dom.ts';
import { bestFormat, type DataFormat, textOf } from './format.ts';
import { compactJson, indentedJson, isJson } from './json-text.ts';

/** An editor for data as text, JSON or hexadecimal bytes. */
export class DataField {
  readonly element = h('div');
  readonly #area = h('textarea', { rows: 10, spellcheck: 'false', 'aria-label': 'Data' });
  readonly #problem = h('p', { class: 'bad', role: 'alert' });
  readonly #buttons: readonly (readonly [DataFormat, HTMLButtonElement])[];
  #form: DataFormat = 'text';
  /** The JSON is stored without whitespace, and is indented only for editing. */
  #isCompact = false;
  /** The line ending of the data. A textarea turns every one into a line feed. */
  #newline = '\n';

  constructor(data: Uint8Array) {
    const forms = ['text', 'json', 'hex'] as const;
    this.#buttons = forms.map((form) => [form, button(form, () => this.#change(form))]);
    fill(
      this.element,
      h('div', { class: 'row' }, ...this.#buttons.map(([, element]) => element)),
      this.#area,
      this.#problem,
    );
    this.#show(data, editableText(data) === undefined ? 'hex' : bestFormat(data));
  }

  /** The data to store. Throws if the content of the field is invalid. */
  data(): Uint8Array {
    // A byte order mark can precede the JSON.
    if (this.#form === 'json') JSON.parse(this.#area.value.replace(/^\ufeff/, ''));
    return this.#bytes();
  }

  /** Accepts invalid JSON, so that the user can leave that form. */
  #bytes(): Uint8Array {
    const { value } = this.#area;
    if (this.#form === 'hex') return bytesOfHex(value);
    const text = this.#isCompact && isJson(value) ? compactJson(value) : value;
    return new TextEncoder().encode(text.replaceAll('\n', this.#newline));
  }

  #change(form: DataFormat): void {
    fill(this.#problem);
    try {
      this.#show(this.#bytes(), form);
    } catch (error) {
      fill(this.#problem, (error as Error).message);
    }
  }

  #show(data: Uint8Array, form: DataFormat): void {
    const text = form === 'hex' ? hexOf(data) : editableText(data);
    if (text === undefined) throw new Error('These bytes cannot be edited as text without changing them.');
    this.#newline = text.includes('\r') ? '\r\n' : '\n';
    this.#isCompact = form === 'json' && isJson(text) && compactJson(text) === text;
    this.#area.value = this.#isCompact ? indentedJson(text) : text;
    this.#form = form;
    for (const [one, element] of this.#buttons) element.setAttribute('aria-pressed', String(one === form));
  }
}

/** Undefined unless the data is UTF-8, and its line endings are either all LF or all CRLF. */
function editableText(data: Uint8Array): string | undefined {
  const text = textOf(data);
  return text?.includes('\r') && /\r(?!\n)|(?<!\r)\n/.test(text) ? undefined : text;
}

const hexOf = (data: Uint8Array): string =>
  [...data].map((byte, i) => byte.toString(16).padStart(2, '0') + (i % 16 === 15 ? '\n' : ' ')).join('');

function bytesOfHex(text: string): Uint8Array {
  const digits = text.replace(/\s+/g, '');
  if (!/^(?:[\da-f]{2})*$/i.test(digits)) throw new Error('Each byte needs two hexadecimal digits.');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}
