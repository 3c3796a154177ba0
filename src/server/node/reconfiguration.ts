import type Long from 'long';
import type { Members, MembersChange, ReconfigureOptions } from '../../api/members.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { CallOptions } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { zxidEquals } from '../../base/model/zxid.ts';
import { isApplied } from '../../client/session/members.ts';

/** The parts of a node that a reconfiguration uses. */
export interface MembersHost extends Pick<EnsembleNode, 'ready'> {
  /** Opens a session with the server's own rights. */
  openSuperSession(options: CallOptions | undefined): Promise<Session>;
}

const AUTOPILOT = Symbol('autopilot');

/** Marks the options of a change that is not the application's. */
export const byAutopilot = (options: ReconfigureOptions): ReconfigureOptions =>
  Object.assign(options, { [AUTOPILOT]: true });

export const isByAutopilot = (options: unknown): boolean => AUTOPILOT in Object(options);

/** A request whose response was lost, and the configuration version that it was conditional on. */
interface LostRequest {
  readonly version: Long;
  readonly error: ZabError;
}

/**
 * See {@link EnsembleNode.reconfigure}. Each request is conditional on one configuration version, so it is applied at
 * most once, and a request without a response was not applied if that version is still current.
 */
export async function reconfigureWithRetry(
  host: MembersHost,
  change: MembersChange,
  options?: ReconfigureOptions,
): Promise<Members> {
  const call = { signal: options?.signal };
  let unanswered = null as LostRequest | null;
  for (;;) {
    let sentFor: Long | null = null;
    let session: Session | null = null;
    try {
      await host.ready(call);
      session = await host.openSuperSession(call);
      // This also waits for a reconfiguration in progress.
      await session.sync('/', call);
      const before = await session.getConfig(call);
      if (unanswered !== null && !zxidEquals(before.version, unanswered.version)) {
        if (isApplied(before, change)) return before;
        throw unanswered.error;
      }
      sentFor = before.version;
      return await session.reconfigure(change, { ...options, version: options?.version ?? before.version });
    } catch (error) {
      if (error === unanswered?.error) throw error;
      if (!(error instanceof ZabError && isRetryable(error, options)))
        throw unanswered === null ? error : interrupted(error, 'an earlier request might have been applied');
      if (error.outcome === 'unknown' && sentFor !== null) unanswered = { version: sentFor, error };
    } finally {
      // This process would keep a session alive that it cannot close. Once detached, it expires.
      const own = session;
      own?.close().catch(() => own.detach().catch(() => {}));
    }
  }
}

/** The error for a call that was given up after it might have had an effect. Other errors stay as they are. */
function interrupted(error: unknown, effect: string): unknown {
  if (!(error instanceof ZabError) || (error.code !== 'ABORTED' && error.code !== 'OPERATION_TIMEOUT')) return error;
  return new ZabError(error.code, `${error.code}: the wait ended, but ${effect}`, 'unknown', error.path, {
    cause: error,
  });
}

function isRetryable({ code }: ZabError, options: ReconfigureOptions | undefined): boolean {
  switch (code) {
    case 'CONNECTION_LOSS':
    case 'SESSION_EXPIRED':
    case 'SESSION_MOVED':
    case 'RECONFIG_IN_PROGRESS':
      return true;
    case 'BAD_VERSION':
      return options?.version === undefined;
    default:
      return false;
  }
}

/** See {@link EnsembleNode.leave}. */
export async function leaveEnsemble(node: EnsembleNode, options?: CallOptions): Promise<void> {
  try {
    await node.reconfigure({ remove: [node.id] }, options);
  } catch (error) {
    if (!(error instanceof ZabError && error.code === 'BAD_ARGUMENTS')) throw error;
    const text = `server ${node.id} cannot leave because too few participants would remain: add another one first, or stop() this one`;
    throw new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS (${error.number}): ${text}`, 'not-done', undefined, {
      cause: error,
    });
  }
  // A leader that was removed follows its successor. If it stopped earlier, the message that names the successor could
  // be lost.
  await syncAcrossElections(node, options).catch((error: unknown) => {
    throw interrupted(error, `server ${node.id} was removed and is still running`);
  });
  await node.stop();
}

async function syncAcrossElections(node: EnsembleNode, options: CallOptions | undefined): Promise<void> {
  for (;;) {
    await node.ready(options);
    try {
      return void (await node.sync(options));
    } catch (error) {
      if (!(error instanceof ZabError && error.code === 'CONNECTION_LOSS')) throw error;
    }
  }
}
