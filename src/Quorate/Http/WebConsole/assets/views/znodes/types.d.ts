export interface AclEntry {
  scheme: string;
  id: string;
  perms: number;
  /** Makes the member compute the hash of a digest entry, whose id is then only the user name. */
  password?: string;
}

export type Stat = Record<'czxid' | 'mzxid' | 'pzxid' | 'ephemeralOwner', string>
  & Record<'ctime' | 'mtime' | 'version' | 'cversion' | 'aversion' | 'dataLength' | 'numChildren', number>;

/** The response of GET /api/znodes, with its data decoded. */
export interface Znode {
  path: string;
  type: string;
  ttlMs?: number;
  bytes: Uint8Array | null;
  stat: Stat;
  acl: AclEntry[];
  aclMasked: boolean;
  perms: number;
  readOnly: boolean;
  maxBytes: number;
  builtIn: boolean;
  computed?: boolean;
}

export interface Child {
  name: string;
  type?: string;
  dataLength?: number;
  numChildren?: number;
}

export interface ChildPage {
  total: number;
  children: Child[];
  next?: string;
}

export interface Credential {
  scheme: string;
  user: string;
  password: string;
}
