import type { Params } from './route.js';

/** What the shell passes to every view. */
export interface ViewProps {
  params: Params;
  status: Status;
  identity?: Identity;
}

/** The response of GET /api/login. */
export interface Identity {
  user: string | null;
  kind: 'open' | 'application' | 'operator' | 'user' | 'none';
  mayAdminister: boolean;
  methods: string[];
  notice: string | null;
}

/** The fields of /api/status that the console uses. */
export interface Status {
  id: number;
  summary: string;
  level: 'ok' | 'warning' | 'error';
  serving: boolean;
  leader: number;
  protocol: string;
  version: string;
  members: Member[];
  groups: Group[];
}

export interface Member {
  id: number;
  address: string;
  http: string;
  linked: boolean;
  voter: boolean;
}

export interface Group {
  name: string;
  protocol: string;
  partitions: number;
}
