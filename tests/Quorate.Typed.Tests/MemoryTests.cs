using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests the memory budgets on complete members (sessions.md §4.5).</summary>
public class MemoryTests
{
    private const long Mebibyte = MemoryLimits.Mebibyte;
    private long _number;

    private static ServingLimits Budget(long data = MemoryLimits.Max, long clients = MemoryLimits.Max) =>
        new() { Memory = new MemoryLimits(data, clients) };

    /// <summary>Waits for the answer to the last command. Returns the reason if it was refused for lack of capacity.</summary>
    private string? Outcome(TypedCluster cluster, RawClient client)
    {
        cluster.Network.Until(() => client.Received.Exists(static frame => frame.Kind is MemberFrame.Answer or MemberFrame.Refused));
        if (client.Received.Exists(static frame => frame.Kind == MemberFrame.Answer))
        {
            Assert.Equal(AnswerCode.Done, client.AwaitAnswer(_number));
            return null;
        }
        var refused = client.AwaitRefused();
        Assert.Equal((_number, AnswerCode.NoRoom), (refused.Id, refused.Code));
        return refused.Reason;
    }

    private string? Change(TypedCluster cluster, RawClient client, int key, string? value, string map = "M")
    {
        client.Change(++_number, map, ($"k{key}", value));
        return Outcome(cluster, client);
    }

    private string? Join(TypedCluster cluster, RawClient client, string name)
    {
        client.Join(++_number, name, confirmed: _number - 1);
        return Outcome(cluster, client);
    }

    private string? Transact(TypedCluster cluster, RawClient client, TransactionOperation operation, Action<ByteWriter> arguments)
    {
        client.Command(++_number, _number - 1, PrimitiveKind.Transaction, TransactionLog.Name, (byte)operation, arguments);
        return Outcome(cluster, client);
    }

    /// <summary>Decides a transaction that removes one entry of the root.</summary>
    private string? Decide(TypedCluster cluster, RawClient client, bool hasId) =>
        Transact(cluster, client, TransactionOperation.Decide, w =>
        {
            new TransactionId(client.Session, _number).Write(w);
            w.Bool(hasId);
            w.Int32(0);
            WritePart(w, DataAction.Remove, first: 0, count: 1);
        });

    private string? Reserve(TypedCluster cluster, RawClient client, TransactionOperation operation, int round) =>
        Transact(cluster, client, operation, w =>
        {
            WritePart(w, DataAction.Check, round * 500, count: 500);
            w.Int64(1);
        });

    private static void WritePart(ByteWriter into, DataAction action, int first, int count)
    {
        var changes = new ByteWriter();
        default(FenceMark).Write(changes);
        changes.Int32(count);
        for (int i = 0; i < count; i++)
            new DataChange { Action = action, Key = BitConverter.GetBytes(first + i) }.Write(changes);
        into.Int32(1);
        new TransactionPart
        {
            Kind = PrimitiveKind.Map,
            Name = "M"u8,
            Operation = (byte)DataOperation.Change,
            Arguments = changes.Written,
        }.Write(into);
    }

    /// <summary>Writes until a write is refused. Returns how many were accepted.</summary>
    private int Fill(TypedCluster cluster, RawClient client, int size = 20_000)
    {
        for (int key = 0; key < 2_000; key++)
            if (Change(cluster, client, key, new string('x', size)) is not null)
                return key;
        throw new Xunit.Sdk.XunitException("no write was refused");
    }

    [Fact]
    public void A_full_member_refuses_data_and_still_reads_locks_and_deletes()
    {
        var cluster = new TypedCluster(limits: Budget(4 * Mebibyte));
        var client = cluster.Connect();
        int count = Fill(cluster, client);
        Assert.InRange(cluster[1].Member.Memory.Used, 4 * Mebibyte, 4 * Mebibyte + 90_000);
        Assert.Contains(cluster[1].Lines, static line => line.StartsWith("2 data uses 3.2 MiB", StringComparison.Ordinal));
        long applied = cluster[1].Member.Sessions.LastZxid;
        Assert.StartsWith("the memory budget of member 1 is used up", Change(cluster, client, 0, "x"), StringComparison.Ordinal);
        Assert.Equal(applied, cluster[1].Member.Sessions.LastZxid);

        var newcomer = cluster.Connect();
        Assert.Null(Join(cluster, newcomer, "L"));
        newcomer.Ask(1);
        newcomer.Await(MemberFrame.Reply, 1);
        for (int key = 0; key < 3; key++)
            Assert.Null(Change(cluster, client, key, null));
        Assert.Null(Change(cluster, client, count, "x"));
    }

    [Fact]
    public void One_full_replica_stops_writes_everywhere_for_as_long_as_it_is_reachable()
    {
        var cluster = new TypedCluster(0);
        for (byte id = 1; id <= 3; id++)
        {
            var limits = id == 3 ? Budget(4 * Mebibyte) : Budget();
            cluster.Members.Add(new TypedMember(cluster.Network, id, 3, limits, true, Primitives.RowStoreLimits.Default, null));
        }
        cluster.Network.Until(() => cluster.Members.TrueForAll(static m => m.Member.Serving));
        var client = cluster.Connect();
        int count = Fill(cluster, client);
        Assert.StartsWith("the memory budget of member 3", Change(cluster, client, 0, "x"), StringComparison.Ordinal);
        cluster.Network.Until(() => cluster[3].Machine.Digest == cluster[1].Machine.Digest);

        for (int key = 0; key < 10; key++)
            Assert.Null(Change(cluster, client, key, null));
        cluster.Network.Until(() => cluster[1].Member.Memory.LevelOf(new ReplicaId(3)) < MemoryLevel.Full);
        Assert.Contains("member 3 is nearly used up", Change(cluster, client, 0, "x", "M:leave-headroom"), StringComparison.Ordinal);
        Assert.InRange(Fill(cluster, client), 1, count + 1);

        cluster[3].Kill();
        cluster.Network.Run(2_000);
        Assert.Null(Change(cluster, cluster.Connect(), count + 5, "x", "M:leave-headroom"));
    }

    [Fact]
    public void Locks_use_the_reserve_until_it_is_exhausted_and_a_release_restores_it()
    {
        var cluster = new TypedCluster(limits: Budget(Mebibyte));
        var client = cluster.Connect();
        Fill(cluster, client);
        int locks = 0;
        while (Join(cluster, client, new string('l', 400) + locks) is null)
            Assert.True(++locks < 1_000, "no lock was refused");
        Assert.True(locks > 50, $"{locks} locks");
        Assert.Equal(MemoryLevel.Exhausted, cluster[1].Member.Memory.Level);
        var other = cluster.Connect();
        Assert.Contains("and its reserve are used up", Join(cluster, other, "L"), StringComparison.Ordinal);
        client.Bye();
        cluster.Network.Until(() => cluster[1].Member.Memory.Level == MemoryLevel.Full);
        Assert.Null(Join(cluster, other, "L"));
    }

    [Fact]
    public void A_transaction_with_an_id_is_refused_at_the_budget_even_if_it_only_deletes()
    {
        var cluster = new TypedCluster(limits: Budget(Mebibyte));
        var client = cluster.Connect();
        Assert.Null(Transact(cluster, client, TransactionOperation.Begin, static _ => { }));
        Assert.Null(Decide(cluster, client, hasId: true));
        Fill(cluster, client);
        long applied = cluster[1].Member.Sessions.LastZxid;
        Assert.StartsWith("the memory budget of member 1 is used up", Decide(cluster, client, hasId: true), StringComparison.Ordinal);
        Assert.Equal(applied, cluster[1].Member.Sessions.LastZxid);
        Assert.Null(Decide(cluster, client, hasId: false));
    }

    [Fact]
    public void Reservations_and_decisions_stop_at_the_reserve_and_whatever_ends_a_transaction_does_not()
    {
        var cluster = new TypedCluster(limits: Budget(Mebibyte));
        var client = cluster.Connect();
        Fill(cluster, client);
        int rounds = 0;
        while (Reserve(cluster, client, TransactionOperation.Reserve, rounds) is null)
            Assert.True(++rounds < 10, "no reservation was refused");
        Assert.Equal(MemoryLevel.Exhausted, cluster[1].Member.Memory.Level);
        Assert.Null(Transact(cluster, client, TransactionOperation.Begin, static _ => { }));
        Assert.Contains("and its reserve are used up", Decide(cluster, client, hasId: false), StringComparison.Ordinal);

        Assert.Null(Transact(cluster, client, TransactionOperation.Run, static w => WritePart(w, DataAction.Remove, first: -1, count: 1)));
        Assert.Null(Transact(cluster, client, TransactionOperation.Settle, static w => w.Int32(0)));
        Assert.Null(Transact(cluster, client, TransactionOperation.Finish, w =>
            {
                new TransactionId(client.Session, 1).Write(w);
                w.Bool(true);
            }));
        Assert.Equal(MemoryLevel.Exhausted, cluster[1].Member.Memory.Level);
        for (int round = 0; round < rounds; round++)
            Assert.Null(Reserve(cluster, client, TransactionOperation.Release, round));
        Assert.Null(Decide(cluster, client, hasId: false));
    }

    [Fact]
    public void A_member_writes_no_fence_mark_for_a_client_while_the_reserve_is_exhausted()
    {
        var cluster = new TypedCluster(limits: Budget(Mebibyte));
        var client = cluster.Connect();
        client.Join(++_number);
        long token = client.AwaitJoined(_number).Token;
        Fill(cluster, client);
        for (int locks = 0; Join(cluster, client, new string('l', 400) + locks) is null; locks++)
            Assert.True(locks < 1_000);
        client.Command(++_number, _number - 1, PrimitiveKind.Set, "S", (byte)DataOperation.Change, w =>
        {
            new FenceMark
            {
                Kind = PrimitiveKind.Lock,
                Name = "L"u8,
                Token = token,
            }.Write(w);
            w.Int32(1);
            new DataChange { Action = DataAction.Remove, Key = "absent"u8 }.Write(w);
        });
        Assert.Contains("and its reserve are used up", Outcome(cluster, client), StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_releases_the_slots_of_deleted_entries()
    {
        const int Batches = 50; // their slots take 2.1 MiB
        var cluster = new TypedCluster(limits: Budget(16 * Mebibyte));
        var client = cluster.Connect();
        for (int batch = 0; batch < Batches; batch++)
            Assert.Null(Batch(batch, "x"));
        Fill(cluster, client);
        for (int batch = 0; batch < Batches; batch++)
            Assert.Null(Batch(batch, null));
        cluster.Network.Run(1_000);
        var use = cluster[1].Machine.Memory;
        Assert.InRange(use.Held - use.Live, 0, Mebibyte);

        string? Batch(int batch, string? value)
        {
            client.Change(++_number, "M", [.. Enumerable.Range(batch * 500, 500).Select(key => ($"{key}", value))]);
            return Outcome(cluster, client);
        }
    }

    /// <summary>Each size has its own size class, so without compaction every round would take new memory.</summary>
    [Fact]
    public void Deleted_values_free_memory_for_values_of_any_other_size()
    {
        var cluster = new TypedCluster(limits: Budget(16 * Mebibyte));
        var client = cluster.Connect();
        for (int size = 60_000; size > 12_000; size = size * 3 / 4)
        {
            int count = Fill(cluster, client, size);
            Assert.True(count * (long)size > 3 * Mebibyte, $"only {count} values of {size} bytes fit");
            for (int key = 0; key < count; key++)
                Assert.Null(Change(cluster, client, key, null));
            cluster.Network.Run(100);
        }
    }

    [Fact]
    public void Watches_and_follows_have_a_budget_of_their_own_in_which_waiting_for_a_lock_comes_first()
    {
        var cluster = new TypedCluster(limits: Budget(clients: 4 * Mebibyte));
        var (greedy, modest, memory) = (cluster.Connect(), cluster.Connect(), cluster[1].ZooKeeper.Shares.Memory);
        const int Each = 4_096,
            Fitting = 768 * 1024 / Each;
        string from = new('f', Each - ClientMemory.FollowBytes - 2);
        for (int id = 1; id <= Fitting + 1; id++)
            greedy.Follow(id, from);
        Assert.Equal((ClientFrame.Follow, Fitting + 1L, AnswerCode.Invalid, ClientMemory.WatchesFull), greedy.AwaitRefused());

        greedy.Watch(1_000, "waiter"u8);
        Assert.Equal(-1, greedy.AwaitToken(1_000));
        modest.Follow(1);
        modest.AwaitFollowing(1);
        Assert.Null(Change(cluster, modest, 1, "data has another budget"));

        greedy.Send(ClientFrame.Unwatch, static w => w.Int64(1));
        greedy.Send(ClientFrame.Unwatch, static w => w.Int64(2));
        greedy.Follow(2_000, from);
        greedy.AwaitFollowing(2_000);
        greedy.Break();
        modest.Break();
        cluster.Network.Until(() => memory.Watches == 0);
    }

    [Fact]
    public void Incomplete_large_requests_cannot_fill_the_memory()
    {
        var cluster = new TypedCluster(limits: Budget(clients: MemoryLimits.MinClients));
        var clients = Enumerable.Range(0, 17).Select(_ => cluster.Connect()).ToList();
        byte[] part = new byte[Mebibyte];
        BitConverter.TryWriteBytes(part, 2 * (int)Mebibyte);
        foreach (var client in clients)
        {
            client.Send(part);
            cluster.Network.Run(5);
        }
        Assert.Same(clients[^1], Assert.Single(clients, static c => c.Ended is not null));
        Assert.Contains(cluster[1].DisconnectLines, static line => line.Contains(ClientMemory.InputFull, StringComparison.Ordinal));
        foreach (var client in clients)
            client.Break();
        cluster.Network.Until(() => cluster[1].ZooKeeper.Shares.Memory.Input == 0);
    }

    [Fact]
    public void Recent_changes_shrink_to_their_share()
    {
        var cluster = new TypedCluster(limits: Budget(clients: 2 * Mebibyte), recentBytes: 1024 * 1024);
        var (writer, follower) = (cluster.Connect(), cluster.Connect());
        follower.Follow(1, "other");
        long began = follower.AwaitFollowing(1).Version;
        for (int key = 0; key < 10; key++)
            Change(cluster, writer, key, new string('x', 20_000));
        Assert.InRange(cluster[1].History.Primitives.Single().Since, 0, began);
        for (int key = 0; key < 10; key++)
            Change(cluster, writer, key, new string('x', 20_000));
        Assert.True(cluster[1].History.Primitives.Single().Since > began);
    }
}
