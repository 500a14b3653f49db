using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;
using static Quorate.Typed.Tests.Budgets.BudgetStage;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>What connections can make their own member hold (sessions.md §4.6).</summary>
public sealed class ConnectionBudgetTests
{
    private const int Mebibyte = 1024 * 1024,
        Share = 16 * Mebibyte;

    private static RawClient SendPart(BudgetStage stage, int bytes)
    {
        var client = stage.Connect();
        byte[] part = new byte[bytes];
        BitConverter.TryWriteBytes(part, 4 * Mebibyte);
        client.Send(part);
        stage.Stage.Network.Run(3);
        return client;
    }

    private static void Get(RawClient client, long id, bool newest = false) => client.Send(ClientFrame.Ask, w =>
        {
            w.Int64(id);
            w.Int64(0);
            w.Bool(newest);
            w.Byte((byte)PrimitiveKind.Map);
            w.Text("M");
            w.Byte((byte)DataOperation.Get);
            default(FenceMark).Write(w);
            w.Text("k");
        });

    /// <summary>Prepares a transaction that locks the key, and returns the action that aborts it.</summary>
    private static Action Lock(BudgetStage stage)
    {
        var (client, change) = (stage.Connect(), new ByteWriter());
        var id = new TransactionId(client.Session, 1);
        Change(DataAction.Set)(change);
        Assert.Equal(
            AnswerCode.Done,
            stage
                .Transact(client, TransactionOperation.Prepare, w =>
                {
                    id.Write(w);
                    w.Bool(false);
                    w.Int32(1);
                    new TransactionPart
                    {
                        Kind = PrimitiveKind.Map,
                        Name = "M"u8,
                        Operation = (byte)DataOperation.Change,
                        Arguments = change.Written,
                    }.Write(w);
                })
                .Code
        );
        return () => stage.Transact(client, TransactionOperation.Finish, w =>
            {
                id.Write(w);
                w.Bool(false);
            });
    }

    private static List<RawClient> FillInput(BudgetStage stage)
    {
        List<RawClient> clients = [.. Enumerable.Range(0, 64).Select(_ => SendPart(stage, Share / 64))];
        Assert.Equal(Share, stage.Clients.Input);
        return clients;
    }

    [Fact]
    public void Incomplete_requests_of_any_size_share_one_limit_and_small_requests_always_work()
    {
        var stage = new BudgetStage(clients: MemoryLimits.MinClients);
        var clients = FillInput(stage);
        Assert.NotNull(SendPart(stage, ClientMemory.ModestBytes + 1).Ended);
        for (int i = 0; i < Share / 4 / ClientMemory.ModestBytes; i++)
            clients.Add(SendPart(stage, ClientMemory.ModestBytes));
        Assert.NotNull(SendPart(stage, ClientMemory.PrepaidInputBytes + 1).Ended);
        clients.Add(SendPart(stage, ClientMemory.PrepaidInputBytes));
        Assert.All(clients, static client => Assert.Null(client.Ended));

        var reader = stage.Connect();
        Get(reader, 1, newest: true);
        reader.Await(MemberFrame.Reply, 1);
        for (int id = 2; id < 60; id++)
            Get(reader, id, newest: true);
        Assert.True(reader.AwaitRefused() is (ClientFrame.Ask, _, AnswerCode.Busy, ClientMemory.InputFull));
        foreach (var client in clients)
            client.Break();
        stage.Stage.Network.Until(() => stage.Clients.Input == 0);
    }

    [Fact]
    public void Reads_that_wait_for_a_transaction_are_charged_and_refused_as_busy_beyond_the_limit()
    {
        var stage = new BudgetStage(clients: MemoryLimits.MinClients);
        FillInput(stage);
        var abort = Lock(stage);
        var reader = stage.Connect();
        for (int id = 1; id <= 400; id++)
            Get(reader, id);
        long first = reader.AwaitRefused().Id;
        stage.Stage.Network.Run(20);
        Assert.InRange(stage.Clients.Input - Share, ClientMemory.ModestBytes - 256, ClientMemory.ModestBytes);
        abort();
        for (int id = 1; id < first; id++)
            reader.Await(MemberFrame.Reply, id);
        Assert.Equal(Share, stage.Clients.Input);
    }

    [Fact]
    public void Reads_that_waited_for_a_large_value_are_not_all_answered_at_once()
    {
        var stage = new BudgetStage();
        var reader = stage.Connect();
        stage.Do(reader, Change(DataAction.Set, 100_000));
        var abort = Lock(stage);
        for (int id = 1; id <= 100; id++)
            Get(reader, id);
        stage.Stage.Network.Run(10);
        abort();
        stage.Stage.Network.Until(() => reader.Heard.Count == 100);
        Assert.Equal(Limits.MaxAheadBytes / 100_000 + 1, reader.Heard.Count(static came => came.Kind == MemberFrame.Reply));
        Assert.Equal(AnswerCode.Busy, reader.AwaitRefused().Code);
    }

    [Fact]
    public void A_large_change_reaches_many_watchers_over_several_turns()
    {
        const int Watchers = 200,
            ValueBytes = 100_000;
        var stage = new BudgetStage(clients: MemoryLimits.MinClients);
        var watchers = Enumerable.Range(0, Watchers).Select(_ => stage.Connect()).ToList();
        foreach (var watcher in watchers)
        {
            watcher.Send(ClientFrame.Watch, static w =>
            {
                w.Int64(1);
                w.Int64(0);
                w.Byte((byte)PrimitiveKind.Map);
                w.Text("M");
                w.Text("k");
            });
            watcher.Await(MemberFrame.Change);
        }
        stage.Send(stage.Connect(), Change(DataAction.Set, ValueBytes));
        int Told() => watchers.Count(static watcher => watcher.Heard.Count > 0);
        stage.Stage.Network.Until(() => Told() > 0);
        Assert.InRange(Told(), 1, 2 * Limits.TurnBytes / ValueBytes + 1);
        stage.Stage.Network.Until(() => Told() == Watchers);
    }

    [Fact]
    public void Connections_are_limited_and_the_local_machine_has_a_few_more()
    {
        const int Fitting = 8;
        var stage = new BudgetStage(clients: 2 * Fitting * ClientMemory.ConnectionBytes);
        var clients = Enumerable.Range(0, Fitting).Select(_ => stage.Connect()).ToList();
        Assert.False(IsAccepted("app"));
        Assert.Contains(stage.Stage[1].Closings, static line => line.Contains(ClientMemory.ConnectionsFull, StringComparison.Ordinal));
        clients[0].Break();
        stage.Resume(clients[0]);
        for (int i = 0; i < ClientMemory.LocalConnections; i++)
            Assert.True(IsAccepted("127.0.0.1"));
        Assert.False(IsAccepted("127.0.0.1"));

        bool IsAccepted(string host)
        {
            var client = stage.Dial(host);
            stage.Stage.Network.Run(3);
            return client.Ended is null;
        }
    }

    [Fact]
    public void Subscriptions_stop_at_the_budget_for_watches_and_return_when_one_ends()
    {
        var stage = new GateStage(new ServingLimits { Memory = new MemoryLimits(MemoryLimits.Max, 2 * Mebibyte) }, release: "test");
        var (greedy, modest) = (stage.Typed(GateStage.Admin), stage.Typed(GateStage.Admin));
        const ulong Fitting = 384 * 1024 / ClientMemory.SubscriptionBytes;
        for (ulong number = 1; number <= Fitting; number++)
            Assert.Equal(AnswerCode.Done, Subscribe(greedy, number).Code);
        Assert.Equal(ClientMemory.WatchesFull, Subscribe(greedy, Fitting + 1).Reason);
        Assert.Equal(AnswerCode.Done, Subscribe(greedy, 1).Code); // it exists already
        greedy.Ask(MessageLimits.Kind, "t", (byte)MessageOperation.Leave, static w => w.UInt64(1));
        Assert.Equal(AnswerCode.Done, Subscribe(greedy, Fitting + 1).Code);
        Assert.Equal(AnswerCode.Done, Subscribe(modest, 1).Code);
        greedy.Close();
        stage.Until(() => stage.Stage[1].ZooKeeper.Shares.Memory.Watches == ClientMemory.SubscriptionBytes);

        static Outcome Subscribe(GateClient client, ulong number) => client.Ask(MessageLimits.Kind, "t", (byte)MessageOperation.Take, w =>
            {
                w.UInt64(number);
                w.Byte((byte)TopicRole.Subscriber);
                w.Bool(true);
                w.Int32(1);
            });
    }

    [Fact]
    public void Gossip_watches_stop_at_the_budget_for_watches_and_return_when_their_client_leaves()
    {
        var stage = new GateStage(new ServingLimits { Memory = new MemoryLimits(MemoryLimits.Max, 2 * Mebibyte) });
        var (greedy, memory) = (stage.Gossip(GateStage.Admin), stage.Stage[1].ZooKeeper.Shares.Memory);
        long position = new ByteReader(greedy.Gossip(GossipFrame.Watch, "m").Rest).Int64();
        const int Fitting = 384 * 1024 / ClientMemory.FollowBytes;
        for (int i = 0; i < Fitting; i++)
        {
            greedy.Send((byte)GossipFrame.Watch, w =>
            {
                w.Int64(1_000);
                w.Byte((byte)PrimitiveKind.Map);
                w.Text("m");
                w.Text("");
                w.Int64(position);
                w.Int32(60_000);
            });
        }
        stage.Until(() => memory.Watches == Fitting * ClientMemory.FollowBytes);
        Assert.Equal(ClientMemory.WatchesFull, greedy.Gossip(GossipFrame.Watch, "m").Reason);
        Assert.Equal(AnswerCode.Done, stage.Gossip(GateStage.Admin).Gossip(GossipFrame.Watch, "m").Code);
        greedy.Close();
        stage.Until(() => memory.Watches == 0);
    }

    [Fact]
    public void The_deadline_of_a_gossip_watch_leaves_with_its_client()
    {
        var stage = new GateStage();
        var (client, memory) = (stage.Gossip(GateStage.Admin), stage.Stage[1].ZooKeeper.Shares.Memory);
        long position = new ByteReader(client.Gossip(GossipFrame.Watch, "m").Rest).Int64();
        client.Send((byte)GossipFrame.Watch, w =>
        {
            w.Int64(1_000);
            w.Byte((byte)PrimitiveKind.Map);
            w.Text("m");
            w.Text("");
            w.Int64(position);
            w.Int32(500);
        });
        stage.Until(() => memory.Watches > 0);
        client.Close();
        stage.Until(() => memory.Watches == 0);
        var late = stage.Stage.Network.Now with { Micros = stage.Stage.Network.Now.Micros + 600_000 };
        long[] wakes = [.. Enumerable.Range(0, 10).Select(_ => stage.Stage[1].Member.Poll(late))];
        Assert.True(wakes[^1] > late.Micros, "the member keeps asking for a turn");
    }
}
