using Quorate.Protocols.Raft;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Raft;

/// <summary>What the simulator looks at in full every simulated second, where it must fail.</summary>
public class RaftGlobalInvariantsTests
{
    private sealed class NobodyElse : IRaftWitness
    {
        public LogMap? DurableLog(ReplicaId id, ulong directory) => null;

        public Promise DurablePromise(ReplicaId id) => default;

        public LogMap? LogOfLeader(ulong term) => null;

        public bool IsDamaged(ReplicaId id, long index) => false;
    }

    private static RaftState Replica(byte id, long commit, params ulong[] terms)
    {
        var state = new RaftState
        {
            Self = new ReplicaId(id),
            Term = 9,
            Commit = commit,
        };
        foreach (ulong term in terms)
            state.Log.Append(term, 1);
        return state;
    }

    private static RaftGlobalInvariants Decided(params ulong[] terms)
    {
        var global = new RaftGlobalInvariants(new NobodyElse());
        global.Started(new ReplicaId(1), 0);
        ulong before = 0;
        for (int i = 0; i < terms.Length; i++)
        {
            global.Appended(i + 1, terms[i], before, EntryKind.Command, 7);
            global.Delivered(new ReplicaId(1), 9, i + 1, terms[i], EntryKind.Command, 7);
            before = terms[i];
        }
        return global;
    }

    private static string Broken(Action look) => Assert.Throws<InvariantException>(look).Name;

    [Fact]
    public void Logs_that_agree_from_some_index_down_match()
    {
        RaftGlobalInvariants.Match(Replica(1, 0, 1, 1, 2), Replica(2, 0, 1, 1, 3, 3));
        RaftGlobalInvariants.Match(Replica(1, 0, 1, 2), Replica(2, 0, 3));
        RaftGlobalInvariants.Match(Replica(1, 0), Replica(2, 0, 3));
    }

    [Fact]
    public void Must_fail_logs_that_agree_above_what_differs() =>
        Assert.Equal("LogMatching", Broken(() => RaftGlobalInvariants.Match(Replica(1, 0, 1, 1, 2), Replica(2, 0, 1, 2, 2))));

    [Fact]
    public void A_log_of_what_was_decided_holds() => Decided(1, 1, 2).Holds(Replica(1, 3, 1, 1, 2), 0);

    [Fact]
    public void Must_fail_another_entry_than_the_decided_one() =>
        Assert.Equal("StateMachineSafety", Broken(() => Decided(1, 1, 2).Holds(Replica(1, 3, 1, 1, 3), 0)));

    [Fact]
    public void Must_fail_entry_that_nobody_appended() =>
        Assert.Equal("LogMatching", Broken(() => Decided(1, 1).Holds(Replica(1, 0, 1, 1, 4), 0)));

    [Fact]
    public void Must_fail_leader_whom_nobody_saw_elected()
    {
        var leader = Replica(1, 0);
        leader.Role = Role.Leader;
        Assert.Equal("ElectionSafety", Broken(() => Decided().Holds(leader, 0)));
    }

    [Fact]
    public void Must_fail_configuration_ahead_of_the_commit() =>
        Assert.Equal("ConfigIsLog", Broken(() => Decided(1).Holds(Replica(1, 1, 1), 5)));

    [Fact]
    public void Must_fail_two_entries_of_one_index_and_term()
    {
        var global = Decided(1, 1);
        global.Appended(2, 3, 1, EntryKind.Command, 8); // overwritten by a later leader's: allowed, and remembered beside the first
        global.Appended(2, 3, 1, EntryKind.Command, 8);
        Assert.Equal("LogMatching", Broken(() => global.Appended(2, 3, 1, EntryKind.Command, 9)));
        Assert.Equal("LogMatching", Broken(() => global.Appended(2, 1, 1, EntryKind.Command, 9)));
    }
}
