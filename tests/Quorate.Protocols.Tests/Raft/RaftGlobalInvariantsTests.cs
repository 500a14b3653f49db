using Quorate.Protocols.Raft;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Raft;

/// <summary>Tests that the full checks, which the simulator runs once per simulated second, detect violations.</summary>
public class RaftGlobalInvariantsTests
{
    private sealed class EmptyWitness : IRaftWitness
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
        var global = new RaftGlobalInvariants(new EmptyWitness());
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

    private static string Broken(Action check) => Assert.Throws<InvariantException>(check).Name;

    [Fact]
    public void Logs_that_agree_from_some_index_down_match()
    {
        RaftGlobalInvariants.Match(Replica(1, 0, 1, 1, 2), Replica(2, 0, 1, 1, 3, 3));
        RaftGlobalInvariants.Match(Replica(1, 0, 1, 2), Replica(2, 0, 3));
        RaftGlobalInvariants.Match(Replica(1, 0), Replica(2, 0, 3));
    }

    [Fact]
    public void Logs_that_agree_above_a_difference_are_detected() =>
        Assert.Equal("LogMatching", Broken(() => RaftGlobalInvariants.Match(Replica(1, 0, 1, 1, 2), Replica(2, 0, 1, 2, 2))));

    [Fact]
    public void A_log_of_the_decided_entries_passes() => Decided(1, 1, 2).Holds(Replica(1, 3, 1, 1, 2), 0);

    [Fact]
    public void An_entry_that_differs_from_the_decided_one_is_detected() =>
        Assert.Equal("StateMachineSafety", Broken(() => Decided(1, 1, 2).Holds(Replica(1, 3, 1, 1, 3), 0)));

    [Fact]
    public void An_entry_that_was_never_appended_is_detected() =>
        Assert.Equal("LogMatching", Broken(() => Decided(1, 1).Holds(Replica(1, 0, 1, 1, 4), 0)));

    [Fact]
    public void A_leader_without_a_recorded_election_is_detected()
    {
        var leader = Replica(1, 0);
        leader.Role = Role.Leader;
        Assert.Equal("ElectionSafety", Broken(() => Decided().Holds(leader, 0)));
    }

    [Fact]
    public void A_configuration_applied_before_its_commit_is_detected() =>
        Assert.Equal("ConfigIsLog", Broken(() => Decided(1).Holds(Replica(1, 1, 1), 5)));

    [Fact]
    public void Two_entries_with_one_index_and_term_are_detected()
    {
        var global = Decided(1, 1);
        global.Appended(2, 3, 1, EntryKind.Command, 8); // a later leader may overwrite the entry, and both are remembered
        global.Appended(2, 3, 1, EntryKind.Command, 8);
        Assert.Equal("LogMatching", Broken(() => global.Appended(2, 3, 1, EntryKind.Command, 9)));
        Assert.Equal("LogMatching", Broken(() => global.Appended(2, 1, 1, EntryKind.Command, 9)));
    }
}
