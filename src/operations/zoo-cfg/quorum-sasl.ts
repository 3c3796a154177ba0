import type { QuorumSaslOptions } from '../../seams/quorum-security.ts';
import type { QuorumSaslSettings, SaslSettings } from './draft.ts';
import type { JaasFile } from './jaas.ts';

/** The defaults of the keys `quorum.auth.*`. */
export const NO_QUORUM_SASL: QuorumSaslSettings = {
  enableSasl: false,
  learnerRequireSasl: false,
  serverRequireSasl: false,
  learnerSection: 'QuorumLearner',
  serverSection: 'QuorumServer',
};

/** The rules that the combination of keys violates. Apache ZooKeeper does not start in these cases either. */
export function quorumSaslProblems({ jaasFile, quorum }: SaslSettings): string[] {
  const { enableSasl, learnerRequireSasl, serverRequireSasl } = quorum;
  const problems: string[] = [];
  const needs = (key: string, other: string): void => void problems.push(`quorum.auth.${key}=true: requires ${other}`);
  if (learnerRequireSasl && !enableSasl) needs('learnerRequireSasl', 'quorum.auth.enableSasl=true');
  // A server that requires SASL without offering it would reject peers that have the same configuration.
  if (serverRequireSasl && !learnerRequireSasl) needs('serverRequireSasl', 'quorum.auth.learnerRequireSasl=true');
  if (enableSasl && jaasFile === undefined)
    needs('enableSasl', 'java.security.auth.login.config=FILE, the file with the passwords');
  return problems;
}

/** Builds the option `quorumSasl`. Throws a RangeError with one line for each section that is missing or invalid. */
export function quorumSaslFrom(file: JaasFile, settings: QuorumSaslSettings): QuorumSaslOptions {
  const { learnerRequireSasl, serverRequireSasl, learnerSection, serverSection } = settings;
  const errors: string[] = [];
  const section = <T>(name: string, purpose: string, read: (name: string) => T | undefined): T | undefined => {
    try {
      const found = read(name);
      if (found === undefined) errors.push(`section ${name} is missing: it defines ${purpose}`);
      return found;
    } catch (error) {
      errors.push((error as Error).message);
      return undefined;
    }
  };
  const login = section(learnerSection, 'the credentials that this server presents to the others', (name) =>
    file.login(name),
  );
  const users = section(serverSection, 'the users that can connect to this server', (name) => file.users(name));
  if (login === undefined || users === undefined) throw new RangeError(errors.join('\n'));
  return { ...login, users, learnerRequireSasl, serverRequireSasl };
}
