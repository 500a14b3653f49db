using System.Numerics;
using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>
/// QuorumsMeet over every interleaving (paxos.md §8.6): one register, five members, every sequence of three changes of the group that <see cref="Epoch.ValidateSuccessor"/> allows, and within each every order in which members enter epochs, proposers of any epoch decide something with any quorum that they may use, and the next epoch is decided.
/// Nothing of messages and ballots is in it: what is asked is whether some majority that could still promise has nobody who knows what was chosen last. Without any one of the rules there is one.
/// </summary>
public class QuorumsMeetTests
{
    private const int Members = 5,
        Changes = 3;

    private sealed record Rules(bool Fence = true, bool Rescan = true, bool OneVoter = true);

    /// <summary>Who has entered which epoch, who holds what was chosen last, and how many epochs were decided.</summary>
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
    public void Without_the_fence_one_is_missed() => Breaks(new Rules(Fence: false));

    [Fact]
    public void Without_the_rescan_one_is_missed() => Breaks(new Rules(Rescan: false));

    [Fact]
    public void With_two_voters_at_a_time_one_is_missed() => Breaks(new Rules(OneVoter: false));

    private static void Breaks(Rules rules)
    {
        long states = 0;
        Assert.Contains(Sequences(rules), s => Missed(s, rules, ref states) is not null);
    }

    /// <summary>The voters of each epoch as bits. New members come in the order of their numbers: they are all alike.</summary>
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

    /// <summary>A state in which a majority promises that knows nothing of what was chosen; null when there is none.</summary>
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
                    // Who decides the next epoch has seen every register confirmed by a majority of this one.
                    if (epoch == state.Newest && epoch + 1 < epochs.Length)
                        Reach(state with { Newest = epoch + 1, Holders = rules.Rescan ? state.Holders | quorum : state.Holders });
                }
            }
            for (int i = 0; i < Members; i++)
            for (int epoch = state.EpochOf(i) + 1; epoch <= state.Newest; epoch++)
            {
                // Who was out of the group meanwhile, or comes back with another directory, begins empty.
                bool stayed = Enumerable.Range(state.EpochOf(i), epoch - state.EpochOf(i) + 1).All(e => (epochs[e] >> i & 1) != 0);
                Reach(state.Enter(i, epoch) with { Holders = stayed ? state.Holders : state.Holders & ~(1 << i) });
            }
        }
        states += known.Count;
        return null;
    }

    /// <summary>The smallest majorities of these voters among who is here.</summary>
    private static IEnumerable<int> QuorumsOf(int voters, int here)
    {
        int size = Majorities.Of(BitOperations.PopCount((uint)voters));
        for (int quorum = voters & here; quorum > 0; quorum = (quorum - 1) & voters & here)
            if (BitOperations.PopCount((uint)quorum) == size)
                yield return quorum;
    }
}
