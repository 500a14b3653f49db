export type {
  GroupGrid as Grid, GroupHealth as Group, GroupList, MemberTotals, Partition, ReplicaCell as Replica,
} from '../../lib/responses.js';
