import type { QuorumSaslOptions } from '../seams/quorum-security.ts';
import type { QuorumSaslSettings, SaslSettings } from './draft.ts';
import type { JaasFile } from './jaas.ts';

/** What holds without the keys `quorum.auth.*`. */
export const NO_QUORUM_SASL: QuorumSaslSettings = {
  enableSasl: false,
  learnerRequireSasl: false,
  serverRequireSasl: false,
  learnerSection: 'QuorumLearner',
  serverSection: 'QuorumServer',
};

/** The rules that the keys break together. ZooKeeper's servers do not start either. */
export function quorumSaslProblems({ jaasFile, quorum }: SaslSettings): string[] {
  const { enableSasl, learnerRequireSasl, serverRequireSasl } = quorum;
  const problems: string[] = [];
  const needs = (key: string, other: string): void => void problems.push(`quorum.auth.${key}=true: needs ${other}`);
  if (learnerRequireSasl && !enableSasl) needs('learnerRequireSasl', 'quorum.auth.enableSasl=true');
  // Otherwise a server would refuse those that are configured like itself.
  if (serverRequireSasl && !learnerRequireSasl) needs('serverRequireSasl', 'quorum.auth.learnerRequireSasl=true');
  if (enableSasl && jaasFile === undefined)
    needs('enableSasl', 'java.security.auth.login.config=FILE, the file with the passwords');
  return problems;
}

/**
 * The option for logins between servers. Throws a RangeError with a line for each section that is
 * missing or cannot be used.
 */
export function quorumSaslFrom(file: JaasFile, settings: QuorumSaslSettings): QuorumSaslOptions {
  const { learnerRequireSasl, serverRequireSasl, learnerSection, serverSection } = settings;
  const errors: string[] = [];
  const section = <T>(name: string, purpose: string, read: (name: string) => T | undefined): T | undefined => {
    try {
      const found = read(name);
      if (found === undefined) errors.push(`there is no section ${name}, ${purpose}`);
      return found;
    } catch (error) {
      errors.push((error as Error).message);
      return undefined;
    }
  };
  const login = section(learnerSection, 'as whom this server dials the others', (name) => file.login(name));
  const users = section(serverSection, 'with the users who may dial this server', (name) => file.users(name));
  if (login === undefined || users === undefined) throw new RangeError(errors.join('\n'));
  return { ...login, users, learnerRequireSasl, serverRequireSasl };
}
