using System.Numerics;
using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>
/// Checks QuorumsMeet exhaustively (paxos.md §8.6) for one register, five members and every sequence of three changes that
/// <see cref="Epoch.ValidateSuccessor"/> allows. It covers every order in which members enter epochs, proposers decide with any permitted
/// quorum, and the next epoch is decided. The model has no messages or ballots. It searches for a majority that could still promise
/// although none of its members knows the last chosen value, and must find one if any rule is left out.
/// </summary>
public class QuorumsMeetTests
{
    private const int Members = 5,
        Changes = 3;

    private sealed record Rules(bool Fence = true, bool Rescan = true, bool OneVoter = true);

    /// <summary>The epoch of each member, the members that hold the last chosen value, and the number of decided epochs.</summary>
    private readonly record struct State(int Epochs, int Holders, int Newest)
    {
        public int EpochOf(int member) => (Epochs >> (member * 3)) & 7;

        public State Enter(int member, int epoch) => this with { Epochs = (Epochs & ~(7 << (member * 3))) | (epoch << (member * 3)) };
    }

    [Fact]
    public void Every_majority_that_can_promise_knows_what_was_chosen()
    {
        long states = 0;
        foreach (var sequence in Sequences(new Rules()))
            Assert.Null(Missed(sequence, new Rules(), ref states));
        Assert.True(states > 100_000, $"{states} states are too few to say anything");
    }

    [Fact]
    public void Without_the_fence_a_chosen_value_is_missed() => Breaks(new Rules(Fence: false));

    [Fact]
    public void Without_the_rescan_a_chosen_value_is_missed() => Breaks(new Rules(Rescan: false));

    [Fact]
    public void With_two_voters_per_change_a_chosen_value_is_missed() => Breaks(new Rules(OneVoter: false));

    private static void Breaks(Rules rules)
    {
        long states = 0;
        Assert.Contains(Sequences(rules), s => Missed(s, rules, ref states) is not null);
    }

    /// <summary>Returns the voters of each epoch as bit masks. New members are symmetric, so they join in numerical order.</summary>
    private static IEnumerable<int[]> Sequences(Rules rules)
    {
        var all = new List<int[]> { new[] { 0b00111 } };
        for (int change = 0; change < Changes; change++)
        {
            var longer = new List<int[]>();
            foreach (var sequence in all)
                for (int next = 1; next < 1 << Members; next++)
                    if (next != sequence[^1] && IsAllowed(sequence[^1], next, rules) && NewcomersInOrder([.. sequence, next]))
                        longer.Add([.. sequence, next]);
            all = longer;
        }
        return all;
    }

    private static bool IsAllowed(int present, int next, Rules rules) =>
        rules.OneVoter
            ? new Epoch(0, Of(present)).ValidateSuccessor(Of(next)) is null
            : BitOperations.PopCount((uint)(present ^ next)) <= 2;

    private static bool NewcomersInOrder(int[] sequence)
    {
        int seen = 0;
        foreach (int voters in sequence)
        {
            seen |= voters;
            if ((seen & (seen + 1)) != 0)
                return false;
        }
        return true;
    }

    private static ClusterConfiguration Of(int voters) =>
        new(
            Enumerable
                .Range(0, Members)
                .Where(i => (voters >> i & 1) != 0)
                .Select(i => new ConfiguredMember(new ReplicaId((byte)(i + 1)), (ulong)i + 1, true, "n" + i))
        );

    /// <summary>Returns a state in which a majority can promise without knowing the chosen value, or null if there is none.</summary>
    private static State? Missed(int[] epochs, Rules rules, ref long states)
    {
        var known = new HashSet<State>();
        var open = new Stack<State>();
        void Reach(State state)
        {
            if (known.Add(state))
                open.Push(state);
        }

        foreach (int quorum in QuorumsOf(epochs[0], epochs[0]))
            Reach(new State(0, quorum, 0));
        while (open.TryPop(out var state))
        {
            for (int epoch = 0; epoch <= state.Newest; epoch++)
            {
                int here = 0;
                for (int i = 0; i < Members; i++)
                    if (state.EpochOf(i) == epoch || (!rules.Fence && state.EpochOf(i) > epoch))
                        here |= 1 << i;
                foreach (int quorum in QuorumsOf(epochs[epoch], here))
                {
                    if ((quorum & state.Holders) == 0)
                        return state;
                    Reach(state with { Holders = quorum }); // something new is chosen
                    // The member that decides the next epoch has seen every register confirmed by a majority of this one.
                    if (epoch == state.Newest && epoch + 1 < epochs.Length)
                        Reach(state with { Newest = epoch + 1, Holders = rules.Rescan ? state.Holders | quorum : state.Holders });
                }
            }
            for (int i = 0; i < Members; i++)
            for (int epoch = state.EpochOf(i) + 1; epoch <= state.Newest; epoch++)
            {
                // A member that left the group in between, or returns with another directory, starts empty.
                bool stayed = Enumerable.Range(state.EpochOf(i), epoch - state.EpochOf(i) + 1).All(e => (epochs[e] >> i & 1) != 0);
                Reach(state.Enter(i, epoch) with { Holders = stayed ? state.Holders : state.Holders & ~(1 << i) });
            }
        }
        states += known.Count;
        return null;
    }

    /// <summary>Returns the smallest majorities of these voters that consist of present members.</summary>
    private static IEnumerable<int> QuorumsOf(int voters, int here)
    {
        int size = Majorities.Of(BitOperations.PopCount((uint)voters));
        for (int quorum = voters & here; quorum > 0; quorum = (quorum - 1) & voters & here)
            if (BitOperations.PopCount((uint)quorum) == size)
                yield return quorum;
    }
}
