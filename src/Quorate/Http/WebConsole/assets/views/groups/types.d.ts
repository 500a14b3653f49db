// The responses of /api/topology and /api/topology/partitions. A value that the member does not know is left out.

export interface GroupList {
  groups: Group[];
  next?: string;
}

export interface Group {
  name: string;
  protocol: string;
  storage: string;
  partitions: number;
  replicas: number;
  bytes?: number;
  asynchronous: boolean;
  byKey: boolean;
  labels: string;
  condition: 'making' | 'serving' | 'degraded' | 'unavailable' | 'deleting';
  level: 'ok' | 'warning' | 'error';
  unavailable: number;
  moving: number;
  problems: number;
  trouble: string;
  advice: string[];
}

export interface Grid {
  member: number;
  group: Group;
  members: MemberTotals[];
  partitions: Partition[];
  next?: string;
}

export interface MemberTotals {
  id: number;
  reachable: boolean;
  draining: boolean;
  replicas: number;
  leads?: number;
  problems: number;
  lag?: number;
}

export interface Partition {
  number: number;
  state: 'unavailable' | 'under-replicated' | 'lagging' | 'moving' | 'unknown' | 'healthy';
  leader?: number;
  bytes?: number;
  replicas: Replica[];
}

export interface Replica {
  member: number;
  role: 'leader' | 'follower' | 'peer' | 'learner' | 'behind' | 'waiting' | 'no-vote' | 'closed' | 'silent' | 'missing' | 'unknown';
  lag?: number;
  move?: 'joining' | 'leaving';
}
