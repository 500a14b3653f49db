import type { Identity, Status } from './responses.js';
import type { Params } from './route.js';

export type { GroupStatus as Group, Identity, MemberView as Member, Status } from './responses.js';

/** What the shell passes to every view. */
export interface ViewProps {
  params: Params;
  status: Status;
  identity?: Identity;
}
