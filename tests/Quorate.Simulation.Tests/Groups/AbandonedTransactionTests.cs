using Quorate.Primitives;
using Quorate.Primitives.Transactions;
using Quorate.Simulation.Fencing;
using Quorate.Simulation.Network;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Checks that the members finish an abandoned transaction within two seconds, and do not abort a slow client's (transactions.md §4).
/// </summary>
[Trait("Tier", "Slow")]
public class AbandonedTransactionTests
{
    private const int Root = 0;

    /// <summary>Leaves a quarter of the documented two seconds for what a simulation omits: CPU time and slow disks.</summary>
    private const long LimitMicros = 1_500_000;

    private readonly FenceCluster _cluster = new(members: 3, maxMarks: 100);
    private FenceClient _client = null!;
    private long _decider;
    private int _open;

    /// <summary>The client stops without closing its connections. Every second transaction is decided, and none is finished.</summary>
    [Theory]
    [InlineData("raft", 1), InlineData("raft", 1_000), InlineData("primary-backup", 100)]
    [FullData("raft", 100), FullData("primary-backup", 1_000)]
    public void The_rows_of_a_dead_client_are_free_in_time(string protocol, int count)
    {
        Begin(protocol);
        for (int i = 0; i < count; i++)
        {
            Prepare(i, thenDecide: i % 2 == 0);
            if (i % 25 == 24)
                AwaitAnswers(); // simulated members accept few requests at a time, and a refused client backs off
        }
        AwaitAnswers();
        long prepared = _cluster.Schedule.NowMicros;
        _client.PausedUntil = prepared + 60_000_000;
        _cluster.Fabric.Usual = new Delay(1_000, 200); // as between availability zones
        Assert.Contains(Replicas(), static replica => replica.HasPrepared);

        _cluster.RunUntil(() => Replicas().All(static replica => !replica.HasPrepared), "all rows are free");
        Assert.InRange(_cluster.Schedule.NowMicros - prepared, 0, LimitMicros);
        foreach (var replica in Replicas())
            for (int i = 0; i < count; i++)
                Assert.Equal(i % 2 == 0, replica.Store.TryGetRow(PrimitiveKind.Map, "m"u8, BitConverter.GetBytes(i), out _));
        _cluster.RunUntil(() => Unfinished() == 0, "the root has no unfinished decision");
    }

    [Fact]
    public void A_client_that_takes_just_over_a_second_commits()
    {
        Begin("raft");
        for (int i = 0; i < 5; i++)
        {
            Prepare(i, thenDecide: false);
            _cluster.Run(1_150_000);
            Decide(i);
            AwaitAnswers();
        }
    }

    /// <summary>The test writes the row directly into the state, because a current leader rejects such a decision.</summary>
    [Fact]
    public void A_decision_for_partitions_that_never_existed_is_finished()
    {
        var cluster = new FenceCluster(members: 1, maxMarks: 100);
        var root = cluster.Members[0].Machine;
        Store(root, TransactionOperation.Begin, static _ => { });
        Store(root, TransactionOperation.Decide, static w =>
        {
            new TransactionId(1, 1).Write(w);
            w.Bool(false);
            w.Int32(2);
            w.Int32(0);
            w.Int32(77);
            w.Int32(0);
        });
        Assert.Equal(2, Unfinished(root.Store));
        cluster.NewClient().Send(Root, TransactionOperation.Begin, static _ => { }, static (_, _) => { });
        cluster.RunUntil(() => Unfinished(root.Store) == 0, "the decision is finished");
    }

    private static void Store(PartitionStateMachine root, TransactionOperation operation, Action<ByteWriter> arguments)
    {
        ByteWriter request = new(),
            entry = new();
        request.Int32(PrimitiveRequest.MarkerOf(RulesLevel.Initial));
        request.Int64((long)operation);
        request.Int64(0);
        request.Byte((byte)PrimitiveKind.Transaction);
        request.Text(TransactionLog.Name);
        request.Byte((byte)operation);
        arguments(request);
        root.Store.Prepare(new PrepareContext(0, 1, 0, 1 << 20, Zxid: 1), request.Written, entry);
        root.Store.ApplySome(new ApplyContext { Zxid = 1 }, entry.Written, 0, long.MaxValue, new ByteWriter());
        root.Store.ResetPending();
    }

    private void Begin(string protocol)
    {
        _cluster.CreateGroup(protocol, partitions: 2, replicas: 3);
        _cluster.Run(4_000_000); // wait until leadership is balanced
        _client = _cluster.NewClient();
        _client.Send(Root, TransactionOperation.Begin, static _ => { }, (_, fields) => _decider = BitConverter.ToInt64(fields));
        _cluster.RunUntil(() => _decider != 0, "the client may decide");
    }

    private void Prepare(int number, bool thenDecide)
    {
        int left = _cluster.Partitions.Count - 1;
        var change = new ByteWriter();
        default(FenceMark).Write(change);
        change.Int32(1);
        new DataChange
        {
            Action = DataAction.Set,
            Key = BitConverter.GetBytes(number),
            Value = "v"u8,
        }.Write(change);
        foreach (int partition in _cluster.Partitions.Skip(1))
            Send(
                partition,
                TransactionOperation.Prepare,
                w =>
                {
                    new TransactionId(_decider, number).Write(w);
                    w.Bool(false);
                    w.Int32(1);
                    new TransactionPart
                    {
                        Kind = PrimitiveKind.Map,
                        Name = "m"u8,
                        Operation = (byte)DataOperation.Change,
                        Arguments = change.Written,
                    }.Write(w);
                },
                () =>
                {
                    if (--left == 0 && thenDecide)
                        Decide(number);
                }
            );
    }

    private void Decide(int number) => Send(Root, TransactionOperation.Decide, w =>
        {
            new TransactionId(_decider, number).Write(w);
            w.Bool(false);
            w.Int32(_cluster.Partitions.Count - 1);
            foreach (int partition in _cluster.Partitions.Skip(1))
                w.Int32(partition);
            w.Int32(0);
        });

    private void Send(int partition, TransactionOperation operation, Action<ByteWriter> arguments, Action? then = null)
    {
        _open++;
        _client.Send(partition, operation, arguments, (code, _) =>
        {
            Assert.Equal((operation, AnswerCode.Done), (operation, code));
            then?.Invoke();
            _open--;
        });
    }

    private void AwaitAnswers() => _cluster.RunUntil(() => _open == 0, "all commands are answered");

    private IEnumerable<PartitionStateMachine> Replicas() =>
        _cluster.Members.SelectMany(static m => m.Member.Groups!.All).Select(static p => (PartitionStateMachine)p.Sessions.Machine);

    private int Unfinished() => Unfinished(_cluster.Members[0].Machine.Store);

    private static int Unfinished(RowStore root)
    {
        var found = new List<Decided>();
        new UnfinishedDecisions(root).Collect(long.MaxValue, found);
        return found.Count;
    }
}
