import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** Node.js exposes the connection under a TLS socket only through this field. */
export const rawSocketOf = (socket: TLSSocket): Socket => (socket as unknown as { readonly _parent: Socket })._parent;
