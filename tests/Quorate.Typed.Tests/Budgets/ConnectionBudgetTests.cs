using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;
using static Quorate.Typed.Tests.Budgets.BudgetCluster;

namespace Quorate.Typed.Tests.Budgets;

/// <summary>Tests the limits on the memory that connections use at their own member (sessions.md §4.6).</summary>
public sealed class ConnectionBudgetTests
{
    private const int Mebibyte = 1024 * 1024,
        Share = 16 * Mebibyte;

    private static RawClient SendPart(BudgetCluster cluster, int bytes)
    {
        var client = cluster.Connect();
        byte[] part = new byte[bytes];
        BitConverter.TryWriteBytes(part, 4 * Mebibyte);
        client.Send(part);
        cluster.Cluster.Network.Run(3);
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
    private static Action Lock(BudgetCluster cluster)
    {
        var (client, change) = (cluster.Connect(), new ByteWriter());
        var id = new TransactionId(client.Session, 1);
        Change(DataAction.Set)(change);
        Assert.Equal(
            AnswerCode.Done,
            cluster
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
        return () => cluster.Transact(client, TransactionOperation.Finish, w =>
            {
                id.Write(w);
                w.Bool(false);
            });
    }

    [Fact]
    public void The_pause_for_idle_clients_grows_with_their_number_up_to_a_limit()
    {
        var cluster = new TypedCluster();
        int[] pauses = [.. Enumerable.Range(0, 1_602).Select(_ => cluster.Connect(timeoutMillis: 40_000).IdlePauseMillis)];
        Assert.Equal((0, 1, 749, 750, 750), (pauses[100], pauses[101], pauses[1_598], pauses[1_599], pauses[1_601]));
    }

    private static List<RawClient> FillInput(BudgetCluster cluster)
    {
        List<RawClient> clients = [.. Enumerable.Range(0, 64).Select(_ => SendPart(cluster, Share / 64))];
        Assert.Equal(Share, cluster.Clients.Input);
        return clients;
    }

    [Fact]
    public void Incomplete_requests_of_any_size_share_one_limit_and_small_requests_always_work()
    {
        var cluster = new BudgetCluster(clients: MemoryLimits.MinClients);
        var clients = FillInput(cluster);
        Assert.NotNull(SendPart(cluster, ClientMemory.ModestBytes + 1).Ended);
        for (int i = 0; i < Share / 4 / ClientMemory.ModestBytes; i++)
            clients.Add(SendPart(cluster, ClientMemory.ModestBytes));
        Assert.NotNull(SendPart(cluster, ClientMemory.PrepaidInputBytes + 1).Ended);
        clients.Add(SendPart(cluster, ClientMemory.PrepaidInputBytes));
        Assert.All(clients, static client => Assert.Null(client.Ended));

        var reader = cluster.Connect();
        Get(reader, 1, newest: true);
        reader.Await(MemberFrame.Reply, 1);
        for (int id = 2; id < 60; id++)
            Get(reader, id, newest: true);
        Assert.True(reader.AwaitRefused() is (ClientFrame.Ask, _, AnswerCode.Busy, ClientMemory.InputFull));
        foreach (var client in clients)
            client.Break();
        cluster.Cluster.Network.Until(() => cluster.Clients.Input == 0);
    }

    [Fact]
    public void Reads_that_wait_for_a_transaction_are_charged_and_refused_as_busy_beyond_the_limit()
    {
        var cluster = new BudgetCluster(clients: MemoryLimits.MinClients);
        FillInput(cluster);
        var abort = Lock(cluster);
        var reader = cluster.Connect();
        for (int id = 1; id <= 400; id++)
            Get(reader, id);
        long first = reader.AwaitRefused().Id;
        cluster.Cluster.Network.Run(20);
        Assert.InRange(cluster.Clients.Input - Share, ClientMemory.ModestBytes - 256, ClientMemory.ModestBytes);
        abort();
        for (int id = 1; id < first; id++)
            reader.Await(MemberFrame.Reply, id);
        Assert.Equal(Share, cluster.Clients.Input);
    }

    [Fact]
    public void Reads_that_waited_for_a_large_value_are_not_all_answered_at_once()
    {
        var cluster = new BudgetCluster();
        var reader = cluster.Connect();
        cluster.Execute(reader, Change(DataAction.Set, 100_000));
        var abort = Lock(cluster);
        for (int id = 1; id <= 100; id++)
            Get(reader, id);
        cluster.Cluster.Network.Run(10);
        abort();
        cluster.Cluster.Network.Until(() => reader.Received.Count == 100);
        Assert.Equal(Limits.MaxAheadBytes / 100_000 + 1, reader.Received.Count(static frame => frame.Kind == MemberFrame.Reply));
        Assert.Equal(AnswerCode.Busy, reader.AwaitRefused().Code);
    }

    [Fact]
    public void A_large_change_reaches_many_watchers_over_several_turns()
    {
        const int Watchers = 200,
            ValueBytes = 100_000;
        var cluster = new BudgetCluster(clients: MemoryLimits.MinClients);
        var watchers = Enumerable.Range(0, Watchers).Select(_ => cluster.Connect()).ToList();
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
        cluster.Send(cluster.Connect(), Change(DataAction.Set, ValueBytes));
        int Notified() => watchers.Count(static watcher => watcher.Received.Count > 0);
        cluster.Cluster.Network.Until(() => Notified() > 0);
        Assert.InRange(Notified(), 1, Limits.TurnWork / ValueBytes);
        cluster.Cluster.Network.Until(() => Notified() == Watchers);
    }

    [Fact]
    public void Connections_are_limited_and_the_local_machine_has_a_few_more()
    {
        const int Fitting = 8;
        var cluster = new BudgetCluster(clients: 2 * Fitting * ClientMemory.ConnectionBytes);
        var clients = Enumerable.Range(0, Fitting).Select(_ => cluster.Connect()).ToList();
        Assert.False(IsAccepted("app"));
        Assert.Contains(cluster.Cluster[1].DisconnectLines, static line =>
            line.Contains(ClientMemory.ConnectionsFull, StringComparison.Ordinal)
        );
        clients[0].Break();
        cluster.Resume(clients[0]);
        for (int i = 0; i < ClientMemory.LocalConnections; i++)
            Assert.True(IsAccepted("127.0.0.1"));
        Assert.False(IsAccepted("127.0.0.1"));

        bool IsAccepted(string host)
        {
            var client = cluster.Dial(host);
            cluster.Cluster.Network.Run(3);
            return client.Ended is null;
        }
    }

    [Fact]
    public void Subscriptions_stop_at_the_budget_for_watches_and_return_when_one_ends()
    {
        var cluster = new GateCluster(new ServingLimits { Memory = new MemoryLimits(MemoryLimits.Max, 2 * Mebibyte) }, watchesPeers: true);
        var (greedy, modest) = (cluster.Typed(GateCluster.Admin), cluster.Typed(GateCluster.Admin));
        const ulong Fitting = 384 * 1024 / ClientMemory.SubscriptionBytes;
        for (ulong number = 1; number <= Fitting; number++)
            Assert.Equal(AnswerCode.Done, Subscribe(greedy, number).Code);
        Assert.Equal(ClientMemory.WatchesFull, Subscribe(greedy, Fitting + 1).Reason);
        Assert.Equal(AnswerCode.Done, Subscribe(greedy, 1).Code); // this subscription already exists
        greedy.Ask(MessageLimits.Kind, "t", (byte)MessageOperation.Leave, static w => w.UInt64(1));
        Assert.Equal(AnswerCode.Done, Subscribe(greedy, Fitting + 1).Code);
        Assert.Equal(AnswerCode.Done, Subscribe(modest, 1).Code);
        greedy.Close();
        cluster.Until(() => cluster.Cluster[1].ZooKeeper.Shares.Memory.Watches == ClientMemory.SubscriptionBytes);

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
        var cluster = new GateCluster(new ServingLimits { Memory = new MemoryLimits(MemoryLimits.Max, 2 * Mebibyte) });
        var (greedy, memory) = (cluster.Gossip(GateCluster.Admin), cluster.Cluster[1].ZooKeeper.Shares.Memory);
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
        cluster.Until(() => memory.Watches == Fitting * ClientMemory.FollowBytes);
        Assert.Equal(ClientMemory.WatchesFull, greedy.Gossip(GossipFrame.Watch, "m").Reason);
        Assert.Equal(AnswerCode.Done, cluster.Gossip(GateCluster.Admin).Gossip(GossipFrame.Watch, "m").Code);
        greedy.Close();
        cluster.Until(() => memory.Watches == 0);
    }

    [Fact]
    public void The_deadline_of_a_gossip_watch_is_removed_when_its_client_disconnects()
    {
        var cluster = new GateCluster();
        var (client, memory) = (cluster.Gossip(GateCluster.Admin), cluster.Cluster[1].ZooKeeper.Shares.Memory);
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
        cluster.Until(() => memory.Watches > 0);
        client.Close();
        cluster.Until(() => memory.Watches == 0);
        var late = cluster.Cluster.Network.Now with { Micros = cluster.Cluster.Network.Now.Micros + 600_000 };
        long[] wakes = [.. Enumerable.Range(0, 10).Select(_ => cluster.Cluster[1].Member.Poll(late))];
        Assert.True(wakes[^1] > late.Micros, "the member keeps requesting a turn");
    }
}
