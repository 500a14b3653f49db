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
  autopilot: string;
  autopilotPaused: boolean | null;
  leader: number;
  protocol: string;
  version: string;
  role: string;
  term: number;
  cluster: string;
  storage: string;
  zooKeeper: string;
  uptimeSeconds: number;
  sessions: number;
  nodes: number;
  dataBytes: number;
  defaultGroupBytes: number | null;
  lowSpace: boolean;
  votersNeeded: number | null;
  mayFail: number | null;
  withoutVote: number[];
  safeToStop: boolean | null;
  whyNotSafeToStop: string;
  certificateExpiry: string | null;
  members: Member[];
  groups: Group[];
}

export interface Member {
  id: number;
  address: string;
  http: string;
  linked: boolean;
  voter: boolean;
  why: string;
  since: string;
  labels: string;
  applied: number | null;
  behind: number | null;
  lags: boolean | null;
  lowSpace: boolean;
  freeBytes: number | null;
  diskBytes: number | null;
  requestsPerSecond: number | null;
  connections: number | null;
}

export interface Group {
  name: string;
  protocol: string;
  partitions: number;
  condition: 'making' | 'serving' | 'degraded' | 'unavailable' | 'deleting';
  trouble: string;
  unavailable: number | null;
  held: number;
  led: number;
  silent: number;
  moving: number;
  dataBytes: number | null;
}
