import { type Call, describeCall } from './call-history.ts';
import type { ReportViolation } from './reference.ts';

/**
 * With `transparentFailover` a call fails with CONNECTION_LOSS only if a snapshot has replaced the
 * tree of its node meanwhile. Its outcome is unknown only then, or if it was aborted, its node has
 * stopped or another handle has taken the session over.
 */
export function checkTransparency(call: Call, wasReplaced: boolean, violation: ReportViolation): void {
  const { code, outcome } = call;
  if (code === 'CONNECTION_LOSS' ? wasReplaced : outcome !== 'unknown') return;
  if (code === 'ABORTED' || code === 'NODE_STOPPED' || code === 'SESSION_MOVED') return;
  violation('TransparentFailover', `${describeCall(call)}, although the log could decide it`);
}
