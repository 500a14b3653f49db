/** The responses of /api/coordination (docs/managing.md). */
export interface Page { next?: string; refreshSeconds: number }
export interface Listing extends Page { unavailable: { group: string; partition: number; reason: string }[] }
export interface Primitive { group: string; kind: string; name: string }

/** A lease has no session. The other fields of a session are present only for an administrator. */
export interface Owner { session?: string; client?: string; address?: string; revoked?: boolean; releaseSeconds?: number }

export interface LockRequest extends Owner {
  id: string; name: string; permits: number; shared: boolean; place?: number; token?: string; since?: string; heldSeconds?: number;
}
export interface Lock extends Primitive {
  holders: number; waiters: number; stuck: boolean; permits?: number; successor?: string; holder?: LockRequest;
}

export interface Queue extends Primitive { count: number; ready: number; idleWorkers: number; deadLetters: number }
export interface Item extends Owner {
  id: string; state: 'ready' | 'delayed' | 'taken'; attempts: number; error?: string; size: number; preview: string;
}

export interface Resource { kind: string; name: string; key?: string; waiting: boolean; token?: string }
export interface Session {
  id: string; group: string; member: number; timeoutSeconds: number; releaseSeconds?: number; revoked: boolean;
  protocol: string; client: string; user: string; address: string; resources: Resource[]; moreResources: boolean;
}

export interface Responses {
  locks: Listing & { locks: Lock[] };
  lock: Page & Lock & { requests: LockRequest[] };
  queues: Listing & { queues: Queue[] };
  queue: Page & Queue & { items: Item[] };
  clients: Listing & { clients: Session[] };
  client: Page & { session: Session | null };
}
