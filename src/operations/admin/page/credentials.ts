import { credentials } from './api.ts';
import { button, h } from './dom.ts';

const reload = (): void => void dispatchEvent(new HashChangeEvent('hashchange'));

const protectedOption = (value: string, label: string): HTMLElement =>
  h('option', { value, disabled: !isSecureContext }, isSecureContext ? label : `${label} (needs HTTPS or localhost)`);

/**
 * The credentials form. The client port never transmits a SASL password or secret in clear text, so the page does not
 * either.
 */
export function credentialsForm(): HTMLElement {
  const scheme = h(
    'select',
    { 'aria-label': 'Scheme' },
    h('option', { value: 'digest' }, 'digest'),
    protectedOption('sasl', 'SASL'),
    protectedOption('secret', 'client secret'),
  );
  const input = h('input', {
    type: 'password',
    name: 'proof',
    'aria-label': 'user:password',
    placeholder: 'user:password',
    autocomplete: 'off',
  });
  scheme.addEventListener('change', () => {
    input.placeholder = scheme.value === 'secret' ? 'secret' : 'user:password';
    input.setAttribute('aria-label', input.placeholder);
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    // The other schemes need a user name.
    if (isSecureContext && !input.value.includes(':')) scheme.value = 'secret';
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
