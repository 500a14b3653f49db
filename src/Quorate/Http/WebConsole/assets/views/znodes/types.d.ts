import type * as Api from '../../lib/responses.js';

export type { AclEntry, Child, ChildPage, Stat } from '../../lib/responses.js';

/** The response of GET /api/znodes, with its data decoded. */
export type Znode = Omit<Api.Znode, 'base64' | 'unchanged'> & { bytes: Uint8Array | null };

export interface Credential {
  scheme: string;
  user: string;
  password: string;
}
