import { readFileSync } from 'node:fs';
import { checkedText } from '../../base/util/text-file.ts';
import type { ConnectOptions, Credential, SaslLogin } from '../../index.ts';
import { JaasFile } from '../../operations/zoo-cfg/jaas.ts';
import { FlagError } from './flag-error.ts';

/** The credentials from `--auth` and `--jaas`. Errors never include a password. */
export function credentialsOf(
  given: readonly string[],
  jaasFile: string | undefined,
): Pick<ConnectOptions, 'auth' | 'sasl'> {
  const auth: Credential[] = [];
  const logins: SaslLogin[] = jaasFile === undefined ? [] : [loginIn(jaasFile)];
  for (const text of given) {
    const [scheme, credential] = split(text, 'scheme:data, such as digest:user:password');
    if (scheme !== 'sasl') auth.push({ scheme, credential });
    else {
      const [username, password] = split(credential, 'sasl:user:password');
      logins.push({ username, password });
    }
  }
  if (logins.length > 1)
    throw new Error('a session can have only one SASL user: pass --jaas or one --auth sasl:user:password');
  return { auth, sasl: logins[0] };
}

function split(text: string, form: string): [string, string] {
  const [, head, rest] = /^([^:]+):(.*)$/s.exec(text) ?? [];
  if (head === undefined) throw new FlagError('auth', ` must have the form ${form}`);
  return [head, rest];
}

function loginIn(path: string): SaslLogin {
  try {
    const login = new JaasFile(checkedText(readFileSync(path))).login('Client');
    if (login === undefined) throw new Error('section Client is missing');
    return login;
  } catch (error) {
    throw new FlagError('jaas', ` ${path}: ${(error as Error).message}`, { cause: error });
  }
}
