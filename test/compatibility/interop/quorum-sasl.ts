import type { QuorumSaslOptions } from '../../../src/index.ts';

/** The user as whom every server of a test dials the others. */
export const BETWEEN = { username: 'peer', password: 'between' } satisfies QuorumSaslOptions;

/** Lines of `zoo.cfg` with which servers refuse those that do not log in. */
export const QUORUM_SASL = {
  'quorum.auth.enableSasl': 'true',
  'quorum.auth.learnerRequireSasl': 'true',
  'quorum.auth.serverRequireSasl': 'true',
};

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';

/** The sections of a JAAS file for this user, who alone may dial. */
export const quorumSections = ({ username, password }: { username: string; password: string }): string => `
QuorumServer { ${MODULE} user_${username}="${password}"; };
QuorumLearner { ${MODULE} username="${username}" password="${password}"; };
`;
