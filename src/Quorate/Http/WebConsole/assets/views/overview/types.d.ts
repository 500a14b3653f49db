/** The response of GET /api/overview. Times are Unix milliseconds by the member's clock. */
export interface Report {
  time: number;
  next: string;
  mayFail: number | null;
  hasQuorum: boolean | null;
  lastBackup: number | null;
  members: Details[];
  advice: Advice[];
  samples: Sample[];
  events: { time: number; level: string; text: string }[];
}

export interface Details {
  id: number;
  version: string | null;
  console: string | null;
  missingSince: number | null;
  memoryBytes: number | null;
  memoryBudget: number | null;
  memoryLevel: 'normal' | 'high' | 'full';
  backup: { state: 'unknown' | 'off' | 'starting' | 'ok' | 'failed'; newest: number | null; intervalMs: number | null } | null;
}

export interface Advice {
  kind: string;
  level: 'warning' | 'error';
  title: string;
  manual: string;
  steps: { text: string; command: string | null; isLastResort: boolean }[];
}

export interface Sample {
  time: number;
  rate: number;
  clusterRate: number | null;
  p50: number | null;
  p99: number | null;
}

/** What the parts of the overview receive. */
export interface Props {
  status: import('../../lib/types.js').Status;
  report: Report;
}
