using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Runtime.Replica;
using Quorate.Storage;

namespace Quorate.Simulation.Tests.Core;

/// <summary>Entries for a lagging peer wait for disk reads, a few at a time, while other messages are sent at once (DESIGN §4).</summary>
public class DelayedSendsTests
{
    private readonly SimDisk _disk = new(7);
    private readonly List<string> _diskOperations = [];
    private long _now = 1_000;

    private sealed class NullEventLog : IEventLog
    {
        public void Log(LogEvent kind, Severity level, string text)
        {
            // These tests do not examine the log.
        }
    }

    private sealed class CountingRandomSource : IRandomSource
    {
        private byte _next;

        public void Fill(Span<byte> bytes)
        {
            foreach (ref byte b in bytes)
                b = ++_next;
        }
    }

    [Fact]
    public void Ranges_are_sent_in_order_per_peer_with_few_concurrent_reads_and_nothing_else_waits()
    {
        var store = OpenWithEntriesOnDisk();
        var log = store.Journal.Partition(0);
        var sends = new DelayedSends(log);
        Assert.Equal(EntryRead.Later, log.Read(1, out _));
        _disk.Stall(DiskQueue.Reads, _now + 1_000_000);
        for (int i = 0; i < 10; i++)
            foreach (byte to in new byte[] { 2, 3 })
                sends.Add(new ReplicaId(to), Range(1 + (i * 10), 10));
        Assert.True(sends.HoldsUp(new ReplicaId(2), Range(150, 5)));
        Assert.False(sends.HoldsUp(new ReplicaId(2), Range(150, 0))); // a heartbeat
        Assert.False(sends.HoldsUp(new ReplicaId(2), new TimeoutNow(1)));
        Assert.False(sends.HoldsUp(new ReplicaId(4), Range(150, 5))); // another peer
        Assert.Equal([(2, true), (3, true)], TakeNotifications(sends).Order());

        Assert.False(sends.TryTake(out _, out _, out _));
        _disk.Trace = _diskOperations.Add;
        Advance(store, 2_000_000);
        Assert.Equal(4, _diskOperations.Count(s => s.StartsWith("Read", StringComparison.Ordinal)));

        var taken = new List<(int To, long First)>();
        for (int i = 0; i < 1_000 && sends.Any; i++)
        {
            while (sends.TryTake(out var to, out var message, out var entries))
            {
                var m = Assert.IsType<Append>(message);
                for (long k = m.First; k <= m.Last; k++)
                {
                    Assert.Equal(EntryRead.Here, entries.Read(k, out var e));
                    Assert.Equal((byte)k, e.Payload[0]);
                }
                taken.Add((to.Value, m.First));
            }
            Advance(store, 500);
        }
        foreach (int to in new[] { 2, 3 })
            Assert.Equal(Enumerable.Range(0, 10).Select(i => 1L + (i * 10)), taken.Where(t => t.To == to).Select(t => t.First));
        Assert.Equal([(2, false), (3, false)], TakeNotifications(sends).Order());
        Assert.Empty(TakeNotifications(sends));
    }

    [Fact]
    public void Queued_ranges_are_dropped_when_the_link_to_their_peer_changes()
    {
        var store = OpenWithEntriesOnDisk();
        var sends = new DelayedSends(store.Journal.Partition(0));
        foreach (byte to in new byte[] { 2, 3, 2, 3 })
            sends.Add(new ReplicaId(to), Range(1, 10));
        Assert.False(sends.TryTake(out _, out _, out _));
        sends.Drop(new ReplicaId(2));
        Assert.Equal([(3, true)], TakeNotifications(sends)); // n2's wait was not reported yet, and is not reported at all
        int left = 0;
        for (int i = 0; i < 1_000 && sends.Any; i++)
        {
            while (sends.TryTake(out var to, out _, out _))
            {
                Assert.Equal(3, to.Value);
                left++;
            }
            Advance(store, 500);
        }
        Assert.Equal(2, left);
    }

    /// <summary>
    /// 1. A peer is busy. 2. Its entries wait in order, while heartbeats are sent at once. 3. When the peer is ready, the entries are sent
    /// from memory without a disk read.
    /// </summary>
    [Fact]
    public void Entries_wait_for_a_busy_peer()
    {
        var store = OpenWithEntriesInMemory();
        var busy = new ReplicaId(2);
        bool isBusy = true;
        var sends = new DelayedSends(store.Journal.Partition(0)) { IsBusy = to => isBusy && to == busy };
        Assert.True(sends.HoldsUp(busy, Range(1, 10)));
        Assert.False(sends.HoldsUp(busy, Range(1, 0))); // a heartbeat
        Assert.False(sends.HoldsUp(new ReplicaId(3), Range(1, 10))); // another peer
        for (int i = 0; i < 3; i++)
            sends.Add(busy, Range(1 + (i * 10), 10), reads: false);
        Assert.Equal([(2, true)], TakeNotifications(sends));
        Assert.False(sends.TryTake(out _, out _, out _));

        isBusy = false;
        Assert.True(sends.HoldsUp(busy, Range(150, 5))); // queued behind the waiting ranges
        _disk.Trace = _diskOperations.Add;
        for (int i = 0; i < 3; i++)
        {
            Assert.True(sends.TryTake(out var to, out var message, out var entries));
            Assert.Equal((busy, 1 + (i * 10)), (to, message.Range.First));
            Assert.Equal(EntryRead.Here, entries.Read(message.Range.First, out _));
        }
        Assert.Empty(_diskOperations);
        Assert.Equal([(2, false)], TakeNotifications(sends));
    }

    /// <summary>
    /// 1. Entries wait for a busy peer. 2. Meanwhile, they are evicted from memory. 3. They are read from disk and sent in order.
    /// </summary>
    [Fact]
    public void Entries_that_were_evicted_while_they_waited_are_read_from_disk()
    {
        var store = OpenWithEntriesOnDisk();
        var sends = new DelayedSends(store.Journal.Partition(0));
        for (int i = 0; i < 3; i++)
            sends.Add(new ReplicaId(2), Range(1 + (i * 10), 10), reads: false);
        var taken = new List<long>();
        for (int i = 0; i < 1_000 && sends.Any; i++)
        {
            while (sends.TryTake(out _, out var message, out var entries))
            {
                Assert.Equal(EntryRead.Here, entries.Read(message.Range.Last, out _));
                taken.Add(message.Range.First);
            }
            Advance(store, 500);
        }
        Assert.Equal([1, 11, 21], taken);
    }

    private static List<(int To, bool Waits)> TakeNotifications(DelayedSends sends)
    {
        var notifications = new List<(int, bool)>();
        while (sends.NextNotification() is { } notification)
            notifications.Add((notification.To.Value, notification.Waits));
        return notifications;
    }

    private static Append Range(long first, int count) =>
        new()
        {
            Term = 1,
            PrevIndex = first - 1,
            PrevTerm = 1,
            Last = first + count - 1,
            Commit = 0,
            Round = 1,
            ProvenMicros = 0,
            ProvenRun = 1,
        };

    private static readonly StorageOptions s_options = new()
    {
        DataDirectory = "/data",
        Self = new ReplicaId(1),
        SegmentBytes = 256 * 1024,
        MaxEntryBytes = 4096,
    };

    private readonly CountingRandomSource _seed = new();

    /// <summary>Opens a log of 200 entries, none of which is in memory.</summary>
    private MemberStore OpenWithEntriesOnDisk()
    {
        OpenWithEntriesInMemory();
        _disk.Kill();
        return MemberStore.Open(_disk, s_options, _seed, new NullEventLog());
    }

    /// <summary>Creates a log of 200 entries, all of which are in memory.</summary>
    private MemberStore OpenWithEntriesInMemory()
    {
        var store = MemberStore.Open(_disk, s_options, _seed, new NullEventLog());
        var box = new Outbox();
        for (int i = 1; i <= 200; i++)
        {
            box.PersistAppend(i, 1, [new Entry(EntryKind.Command, Payload.Of([(byte)i, 0, 0]))]);
            foreach (ref readonly var v in box.Actions)
                store.Journal.Partition(0).Gather(v, box.EntriesOf(v));
            box.Clear();
            Advance(store, 1_000);
        }
        Advance(store, 1_000_000);
        Advance(store, 1_000_000);
        return store;
    }

    private void Advance(MemberStore store, long micros)
    {
        _now += micros;
        _disk.RunDue(_now);
        store.Poll(new Instant(_now, 0));
    }
}
