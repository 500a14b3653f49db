using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.SpreadTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Every order in which the client of a transaction over two partitions, and the members that finish what it leaves, come to the root and
/// to the partitions (transactions.md §2, §4). From each state on the members alone must bring the transaction to one end: the client may
/// die anywhere.
/// </summary>
public sealed class RecorderExplorerTests
{
    private const long Client = 7,
        Member = 9;
    private static readonly TransactionId s_id = new(Client, 1);

    private enum Step : byte
    {
        /// <summary>What the client does next: it prepares both, decides, and finishes both.</summary>
        Client,

        /// <summary>The client's session at the root is over.</summary>
        End,

        /// <summary>Whoever leads this partition asks the root.</summary>
        AskOfOne,
        AskOfOther,

        /// <summary>It does what it has heard, maybe long ago.</summary>
        ResolveOne,
        ResolveOther,
    }

    [Fact]
    public void In_whatever_order_they_come_a_transaction_has_one_outcome()
    {
        var seen = new HashSet<(ulong, ulong, ulong, string)>();
        var open = new Stack<Step[]>();
        for (open.Push([]); open.TryPop(out var path); )
        {
            var world = new World(path);
            if (!seen.Add(world.State))
                continue;
            foreach (var next in world.Next())
                open.Push([.. path, next]);
            world.FinishWithoutClient();
        }
        Assert.True(seen.Count > 200, $"only {seen.Count} states were seen");
    }

    private sealed class World
    {
        private readonly Partition _root = NewRoot();
        private readonly Partition[] _partitions = [new(), new()];
        private readonly bool?[] _heard = new bool?[2];
        private readonly bool[] _resolved = new bool[2];
        private int _client;
        private bool? _decided;
        private bool _isOver;

        public World(Step[] path)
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
                string.Join(' ', [_client, _decided, _isOver, .. _heard.Cast<object?>(), .. _resolved.Cast<object?>()])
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
                if (_heard[i] is null && _partitions[i].Leader.IsPrepared(s_id))
                    next.Add(Step.AskOfOne + (byte)i);
                if (_heard[i] is not null && !_resolved[i])
                    next.Add(Step.ResolveOne + (byte)i);
            }
            return [.. next];
        }

        /// <summary>The client is gone, and the members bring to an end what it has left.</summary>
        public void FinishWithoutClient()
        {
            if (!_isOver)
                Do(Step.End);
            for (int i = 0; i < 2; i++)
            {
                if (!_partitions[i].Leader.IsPrepared(s_id))
                    continue;
                if (_heard[i] is null)
                    Do(Step.AskOfOne + (byte)i);
                Do(Step.ResolveOne + (byte)i);
                Assert.False(_partitions[i].Leader.IsPrepared(s_id));
            }
            bool[] happened = [.. _partitions.Select(static p => ValueOf(p, "row") == 1)];
            Assert.Equal(happened[0], happened[1]);
            if (_decided is { } told)
                Assert.Equal(told, happened[0]);
        }

        private void Do(Step step)
        {
            switch (step)
            {
                case Step.Client:
                    GoOn(_client++);
                    break;
                case Step.End:
                    _isOver = true;
                    _root.End(Client);
                    _root.Settle();
                    break;
                case Step.AskOfOne or Step.AskOfOther:
                    _heard[step - Step.AskOfOne] = Ask(_root, Member, TransactionOperation.Ask, s_id.Write).Code == AnswerCode.Done;
                    break;
                default:
                    int at = step - Step.ResolveOne;
                    _resolved[at] = true;
                    Finish(_partitions[at], Member, s_id, _heard[at]!.Value, TransactionOperation.Resolve);
                    break;
            }
        }

        private void GoOn(int stage)
        {
            if (stage < 2)
                Assert.Equal(AnswerCode.Done, TryPrepare(_partitions[stage], Client, s_id, [Set("row", 1)]).Code);
            else if (stage == 2)
                _decided = Decide(_root, Client, s_id, 1, 2).Code == AnswerCode.Done;
            else
                Finish(_partitions[stage - 3], Client, s_id, _decided!.Value);
        }
    }
}
