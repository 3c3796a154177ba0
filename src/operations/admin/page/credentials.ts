import { type AccessDeniedError, credentials } from './api.ts';
import { button, h } from './dom.ts';

const reload = (): void => void dispatchEvent(new HashChangeEvent('hashchange'));

const SCHEMES: Readonly<Record<string, string>> = { digest: 'digest', sasl: 'SASL', secret: 'client secret' };

/** The client port never transmits a SASL password or secret in clear text, so the page does not either. */
function schemeOption(value: string): HTMLElement {
  const disabled = value !== 'digest' && !isSecureContext;
  return h('option', { value, disabled }, SCHEMES[value], disabled && ' (needs HTTPS or localhost)');
}

/** The credentials form. After a refusal, it starts with the scheme that the server asks for or has just rejected. */
export function credentialsForm(refusal?: AccessDeniedError): HTMLElement {
  const [refused] = refusal === undefined ? [] : credentials.get().split(' ');
  const first = refusal?.scheme ?? (refused || 'digest');
  const options = Array.from(new Set([first, ...Object.keys(SCHEMES)]), schemeOption);
  const scheme = h('select', { 'aria-label': 'Scheme', onchange: () => label() }, ...options);
  const input = h('input', { type: 'password', name: 'proof', autocomplete: 'off' });
  const label = (): void => {
    input.placeholder = scheme.value === 'secret' ? 'secret' : 'user:password';
    input.setAttribute('aria-label', input.placeholder);
  };
  label();
  const submit = (event: Event): void => {
    event.preventDefault();
    // A wrong secret would be sent along with the next credentials, and have them rejected too.
    if (refused === 'secret') credentials.set('');
    credentials.set(input.value === '' ? '' : `${scheme.value} ${input.value}`);
    reload();
  };
  return h('form', { class: 'row', onsubmit: submit }, scheme, input, h('button', {}, 'Use these credentials'));
}

/** Forgets the credentials; false without any. */
export function logoutButton(): HTMLElement | false {
  const [, user] = /^(?:digest|sasl) ([^:]*):/.exec(credentials.get()) ?? [];
  const logOut = (): void => {
    credentials.set('');
    reload();
  };
  return credentials.get() !== '' && button(`Log out ${user ?? ''}`.trim(), logOut);
}
