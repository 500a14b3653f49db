using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Links.LinkCluster;

namespace Quorate.Simulation.Tests.Links;

/// <summary>Tests a typed client whose link is slow, and has a queue without a limit (links.md §1, §4).</summary>
[Trait("Tier", "Slow")]
public class SlowClientTests
{
    private const int Large = 1_000_000;
    private static readonly byte[] s_lock = "lock"u8.ToArray();

    [Theory]
    [InlineData("write", 0), InlineData("write", 200), InlineData("read", 0), InlineData("read", 200)]
    [InlineData("small writes", 200), InlineData("many reads", 200), InlineData("events", 200), InlineData("initial state", 200)]
    [FullData("small writes", 0), FullData("many reads", 0), FullData("events", 0), FullData("initial state", 0)]
    public void A_transfer_keeps_its_connection_and_delays_no_lock(string transfer, int delayMillis)
    {
        var cluster = new LinkCluster();
        var (client, other) = (cluster.Connect(cluster.Follower), cluster.Connect(cluster.Leader, "other"));
        cluster.Await(cluster.Put(other, 0, Large));
        cluster.Throttle(client.Network, SlowRate, delayMillis * 1000);
        long began = cluster.Now;
        var (isDone, bytes) = Begin(cluster, transfer, client, other);

        int rounds = 0;
        for (; !isDone(); rounds++)
        {
            long asked = cluster.Now;
            Release(cluster, client, Acquire(cluster, client, s_lock));
            Assert.InRange((cluster.Now - asked) / 2, 0, 350_000 + 3 * delayMillis * 1000);
            Assert.InRange(cluster.Now - began, 0, (bytes * Second / SlowRate * 5 / 4) + 3 * Second);
        }
        Assert.True(rounds > 2, "the transfer was too short to test anything");
        Assert.Equal(2, cluster.Count("connected to 10."));
    }

    /// <summary>The member accepts a few of these writes at a time, and refuses the others as busy.</summary>
    [Theory, InlineData("raft"), InlineData("pbft")]
    public void A_burst_of_refusals_causes_one_short_pause(string protocol)
    {
        var cluster = new LinkCluster(protocol, entryBytes: 56 * 1024);
        var client = cluster.Connect(cluster.Leader);
        long began = cluster.Now;

        CallResult[] writes = [.. Enumerable.Range(0, 200).Select(key => cluster.Put(client, key % 10, 10_000))];
        Array.ForEach(writes, write => cluster.Await(write));

        Assert.InRange(cluster.Now - began, 0, 2 * Second);
    }

    [Fact]
    public void A_waiter_is_granted_its_lock_while_more_responses_wait_than_a_member_buffers()
    {
        var cluster = new LinkCluster();
        var (client, other) = (cluster.Connect(cluster.Follower), cluster.Connect(cluster.Leader, "other"));
        cluster.Await(cluster.Put(other, 0, Large));
        other.WakeSoon();
        var held = cluster.Await(other.TryLock(0, s_lock));
        cluster.Throttle(client.Network, SlowRate);
        CallResult[] reads = [.. Enumerable.Range(0, 4).Select(_ => cluster.Get(client, 0))];
        cluster.Schedule.RunFor(Second / 2);

        var waiter = new LockWaiter(s_lock);
        client.CoreOf(0).Waiters.Enter(waiter);
        client.WakeSoon();
        cluster.Schedule.RunFor(Second);
        Assert.Equal(WaiterState.Waiting, waiter.State);
        other.WakeSoon();
        other.Unlock(0, s_lock, held);
        cluster.Until(() => waiter.State == WaiterState.Held, Second / 2);
        client.WakeSoon();
        var holders = client.Ask(0, PrimitiveKind.Lock, s_lock, (byte)WaitQueueOperation.Holders, static _ => { });
        cluster.Until(holders.IsOver, Second / 2);

        Assert.All(reads, read => Assert.True(cluster.Await(read).Rest.Length > Large));
    }

    /// <summary>Even the smallest window takes longer than the member has to answer a ping.</summary>
    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_client_stays_while_bytes_move_although_its_pong_is_late(bool writes)
    {
        var cluster = new LinkCluster();
        var client = cluster.Connect(cluster.Follower);
        cluster.Await(cluster.Put(cluster.Connect(cluster.Leader, "other"), 0, 200_000));
        cluster.Throttle(client.Network, 32_000);
        cluster.Await(writes ? cluster.Put(client, 1, 200_000) : cluster.Get(client, 0));
        Assert.Equal(0, cluster.Count("lost the connection"));
    }

    [Fact]
    public void Bytes_from_a_member_that_is_cut_off_do_not_extend_the_session()
    {
        var cluster = new LinkCluster();
        var member = cluster.Follower;
        var client = cluster.Connect(member);
        cluster.Await(cluster.Put(client, 0, Large));
        cluster.Throttle(client.Network, 32_000);
        cluster.Get(client, 0);
        cluster.Schedule.RunFor(3 * Second);
        long cutAt = client.Now.Micros;
        foreach (var peer in cluster.Members.Where(m => m != member))
        {
            cluster.Fabric.Block(member.Network.Number, peer.Network.Number);
            cluster.Fabric.Block(client.Network.Number, peer.Network.Number);
        }
        cluster.Until(() => client.CoreOf(0).LostAt is var lost && (lost == Instant.Never || lost > cutAt + 4 * Second));
        Assert.Equal(1, cluster.Count("the session is lost"));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_release_waits_for_the_writes_under_its_grant_but_another_lock_does_not(bool reconnects)
    {
        var cluster = new LinkCluster();
        var member = cluster.Follower;
        var client = cluster.Connect(member);
        var holder = Acquire(cluster, client, s_lock);
        cluster.Throttle(client.Network, SlowRate);
        CallResult[] writes = [cluster.Put(client, 0, Large), cluster.Put(client, 1, 10)];
        client.CoreOf(0).Waiters.Leave(holder);
        var again = client.TryLock(0, s_lock);
        cluster.Schedule.RunFor(Second / 2);
        if (reconnects)
            Assert.True(cluster.Fabric.Cut(client.Network.Number, member.Network.Number));

        Acquire(cluster, client, "another"u8.ToArray());
        Assert.False(writes[0].IsOver());
        cluster.Until(() => holder.State == WaiterState.Out);
        Assert.All(writes, static write => Assert.True(write.IsDone));
        cluster.Await(again); // it would have found the lock held if it had overtaken the release
    }

    [Fact]
    public void No_command_overtakes_another_on_a_fast_link()
    {
        var cluster = new LinkCluster();
        var client = cluster.Connect(cluster.Follower);
        CallResult[] calls = [cluster.Put(client, 0, Large), client.TryLock(0, s_lock), cluster.Put(client, 1, 10)];
        long[] numbers = [.. calls.Select(call => cluster.Await(call).Number)];
        Assert.Equal(numbers.Order(), numbers);
    }

    [Fact]
    public void A_write_that_is_canceled_during_its_transfer_frees_the_link_and_has_no_effect()
    {
        var cluster = new LinkCluster();
        var client = cluster.Connect(cluster.Follower);
        cluster.Throttle(client.Network, SlowRate);
        var write = cluster.Put(client, 0, Large);
        cluster.Schedule.RunFor(Second);
        write.End(null);
        var next = cluster.Put(client, 1, 50_000);
        cluster.Until(() => next.IsDone, Second);
        var read = cluster.Get(client, 0);
        cluster.Until(read.IsOver);
        Assert.Equal(AnswerCode.No, read.Code);
    }

    [Theory]
    [InlineData(100), InlineData(1_150), InlineData(1_250), InlineData(1_400)]
    public void Writes_keep_their_order_and_take_effect_once_if_the_connection_breaks(int cutAfterMillis)
    {
        var cluster = new LinkCluster();
        var member = cluster.Follower;
        var client = cluster.Connect(member);
        cluster.Throttle(client.Network, SlowRate, 50_000);
        CallResult[] writes = [.. Enumerable.Range(0, 6).Select(key => Add(key, key % 2 == 0 ? 250_000 : 10))];
        client.WakeSoon();
        cluster.Schedule.RunFor(cutAfterMillis * 1000);
        Assert.True(cluster.Fabric.Cut(client.Network.Number, member.Network.Number));
        long[] numbers = [.. writes.Select(write => cluster.Await(write).Number)];
        Assert.Equal(numbers.Order(), numbers);

        CallResult Add(int key, int bytes) =>
            client.Change(0, Map, new MapChange(DataAction.Set, MapChange.KeyOf(key), new byte[bytes], DataCondition.IsAbsent));
    }

    private static LockWaiter Acquire(LinkCluster cluster, ScriptedCaller client, byte[] name)
    {
        var waiter = new LockWaiter(name);
        client.CoreOf(0).Waiters.Enter(waiter);
        client.WakeSoon();
        cluster.Until(() => waiter.State == WaiterState.Held);
        return waiter;
    }

    private static void Release(LinkCluster cluster, ScriptedCaller client, LockWaiter holder)
    {
        client.CoreOf(0).Waiters.Leave(holder);
        client.WakeSoon();
        cluster.Until(() => holder.State == WaiterState.Out);
    }

    private static (Func<bool> IsDone, long Bytes) Begin(LinkCluster cluster, string transfer, ScriptedCaller client, ScriptedCaller other)
    {
        if (transfer is "events" or "initial state")
        {
            var follow = new CountingFollow { IsListable = transfer != "events" };
            client.CoreOf(0).Follows.Begin(follow);
            client.WakeSoon();
            cluster.Until(() => follow.IsConfirmed);
            int events = follow.IsListable ? 0 : 100;
            for (int key = 1; key <= events; key++)
                cluster.Put(other, key, 15_000);
            return (() => follow.Rows >= Math.Max(1, events), Math.Max(Large, events * 15_000));
        }
        (CallResult[] Calls, long Bytes) all = transfer switch
        {
            "write" => ([cluster.Put(client, 1, Large)], Large),
            "read" => ([cluster.Get(client, 0)], Large),
            "small writes" => ([.. Enumerable.Range(1, 1000).Select(key => cluster.Put(client, key, 900))], Large),
            _ => ([.. Enumerable.Range(1, 3).Select(_ => cluster.Get(client, 0))], 3 * Large),
        };
        return (() => Array.TrueForAll(all.Calls, static call => call.IsDone), all.Bytes);
    }

    private sealed class CountingFollow() : Follow(PrimitiveKind.Map, Map, [], [])
    {
        public int Rows { get; private set; }

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value) => Rows++;

        protected internal override void OnConsistent(long version) { }

        protected internal override void OnRefused(string reason) => Assert.Fail(reason);

        protected internal override void OnUnavailable(string reason) => Assert.Fail(reason);
    }

    private sealed class LockWaiter(byte[] name) : Waiter(PrimitiveKind.Lock, name)
    {
        protected internal override void OnGranted() { }

        protected internal override void OnEnded(WaitFailure end, string reason) => Assert.Fail(reason);

        protected internal override void OnLost() => Assert.Fail("the lock is lost");

        protected internal override void OnUnavailable(string reason) => Assert.Fail(reason);
    }
}
