using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Explores every order in which the steps of a transaction over two partitions can run: those of its client, and those of the members that
/// finish it (transactions.md §2, §4). The client may die at any point, so from every state the members alone must reach a single outcome.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class TransactionOrderTests
{
    private const long Client = 7,
        Member = 9;
    private static readonly TransactionId s_id = new(Client, 1);

    private enum Step : byte
    {
        /// <summary>The client's next step. It prepares both partitions, decides, and finishes both.</summary>
        Client,

        /// <summary>The client's session at the root ends.</summary>
        End,

        /// <summary>The leader of a partition asks the root for the outcome.</summary>
        AskOfOne,
        AskOfOther,

        /// <summary>The leader of a partition applies the outcome that it received, possibly long ago.</summary>
        ResolveOne,
        ResolveOther,
    }

    [Fact]
    public void A_transaction_has_one_outcome_in_every_order_of_steps()
    {
        var seen = new HashSet<(ulong, ulong, ulong, string)>();
        var open = new Stack<Step[]>();
        for (open.Push([]); open.TryPop(out var path); )
        {
            var execution = new Execution(path);
            if (!seen.Add(execution.State))
                continue;
            foreach (var next in execution.Next())
                open.Push([.. path, next]);
            execution.FinishWithoutClient();
        }
        Assert.True(seen.Count > 200, $"only {seen.Count} states were seen");
    }

    private sealed class Execution
    {
        private readonly Partition _root = NewRoot();
        private readonly Partition[] _partitions = [new(), new()];
        private readonly bool?[] _outcomes = new bool?[2];
        private readonly bool[] _resolved = new bool[2];
        private int _client;
        private bool? _decided;
        private bool _isOver;

        public Execution(Step[] path)
        {
            Ask(_root, Client, TransactionOperation.Begin);
            foreach (var step in path)
                Do(step);
        }

        public (ulong, ulong, ulong, string) State =>
            (
                _root.Leader.Digest,
                _partitions[0].Leader.Digest,
                _partitions[1].Leader.Digest,
                string.Join(' ', [_client, _decided, _isOver, .. _outcomes.Cast<object?>(), .. _resolved.Cast<object?>()])
            );

        public Step[] Next()
        {
            var next = new List<Step>();
            if (_client < 5 && !(_client == 2 && _isOver))
                next.Add(Step.Client);
            if (!_isOver)
                next.Add(Step.End);
            for (int i = 0; i < 2; i++)
            {
                if (_outcomes[i] is null && _partitions[i].Leader.IsPrepared(s_id))
                    next.Add(Step.AskOfOne + (byte)i);
                if (_outcomes[i] is not null && !_resolved[i])
                    next.Add(Step.ResolveOne + (byte)i);
            }
            return [.. next];
        }

        /// <summary>Ends the client's session, lets the members finish the transaction, and checks the outcome.</summary>
        public void FinishWithoutClient()
        {
            if (!_isOver)
                Do(Step.End);
            for (int i = 0; i < 2; i++)
            {
                if (!_partitions[i].Leader.IsPrepared(s_id))
                    continue;
                if (_outcomes[i] is null)
                    Do(Step.AskOfOne + (byte)i);
                Do(Step.ResolveOne + (byte)i);
                Assert.False(_partitions[i].Leader.IsPrepared(s_id));
            }
            bool[] committed = [.. _partitions.Select(static p => ValueOf(p, "row") == 1)];
            Assert.Equal(committed[0], committed[1]);
            if (_decided is { } decided)
                Assert.Equal(decided, committed[0]);
        }

        private void Do(Step step)
        {
            switch (step)
            {
                case Step.Client:
                    RunClientStep(_client++);
                    break;
                case Step.End:
                    _isOver = true;
                    _root.End(Client);
                    _root.Settle();
                    break;
                case Step.AskOfOne or Step.AskOfOther:
                    _outcomes[step - Step.AskOfOne] = Ask(_root, Member, TransactionOperation.Ask, s_id.Write).Code == AnswerCode.Done;
                    break;
                default:
                    int at = step - Step.ResolveOne;
                    _resolved[at] = true;
                    Finish(_partitions[at], Member, s_id, _outcomes[at]!.Value, TransactionOperation.Resolve);
                    break;
            }
        }

        private void RunClientStep(int number)
        {
            if (number < 2)
                Assert.Equal(AnswerCode.Done, TryPrepare(_partitions[number], Client, s_id, [Set("row", 1)]).Code);
            else if (number == 2)
                _decided = Decide(_root, Client, s_id, 1, 2).Code == AnswerCode.Done;
            else
                Finish(_partitions[number - 3], Client, s_id, _decided!.Value);
        }
    }
}
