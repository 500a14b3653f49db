using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests that a revoked session is granted nothing, and keeps what it holds (sessions.md §9.1).</summary>
public sealed class RevokedWaiterTests
{
    private const long Revoked = 2;
    private Partition _partition = new();

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public void A_waiter_is_skipped_if_its_turn_comes_before_it_is_removed(byte code)
    {
        var kind = (PrimitiveKind)code;
        long held = Join(1, kind);
        Join(Revoked, kind);
        Join(3, kind);
        Revoke();
        _partition.Send(1, kind, "a", (byte)WaitQueueOperation.Leave, w => w.Int64(held));
        _partition.Settle();
        Assert.Equal([3], Holders(kind));
    }

    [Fact]
    public void An_election_is_not_transferred_to_a_revoked_successor()
    {
        const PrimitiveKind Kind = PrimitiveKind.Election;
        long held = Join(1, Kind);
        Join(3, Kind);
        _partition.Send(Revoked, Kind, "a", (byte)WaitQueueOperation.Join, w =>
        {
            w.Bytes([1, 0, 0, 0, 1, 0, 0, 0, 0, 1]); // one of one permits, exclusive, waiting
            w.Text("next");
        });
        _partition.Send(1, Kind, "a", (byte)WaitQueueOperation.Transfer, w => w.Text("next"), a => Assert.Equal(AnswerCode.Done, a.Code));
        Revoke();
        _partition.Send(1, Kind, "a", (byte)WaitQueueOperation.Leave, w => w.Int64(held));
        _partition.Settle();
        Assert.Equal([3], Holders(Kind));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_revoked_writer_stops_blocking_readers_and_keeps_what_it_holds(bool isLeaderless)
    {
        _partition = new() { IsLeaderless = isLeaderless };
        const PrimitiveKind Kind = PrimitiveKind.ReaderWriterLock;
        Join(Revoked, PrimitiveKind.Lock);
        Join(3, PrimitiveKind.Lock);
        Join(1, Kind, shared: true);
        Join(Revoked, Kind);
        Join(3, Kind, shared: true);
        Revoke();
        _partition.Settle();
        Assert.Equal([1, 3], Holders(Kind));
        Assert.Equal([Revoked], Holders(PrimitiveKind.Lock));
        _partition.End(Revoked);
        _partition.Settle();
        Assert.Equal([1, 3], Holders(Kind));
        Assert.Equal([3], Holders(PrimitiveKind.Lock));
    }

    [Fact]
    public void More_waits_than_fit_into_one_entry_are_removed_also_under_a_new_leader()
    {
        var limits = RowStoreLimits.Default with { RowBudget = 200 };
        _partition = new(new(limits: limits), new(limits: limits));
        for (int i = 0; i < 50; i++)
            _partition.Send(Revoked, PrimitiveKind.Barrier, "a", (byte)BarrierOperation.Arrive, w => w.Int32(100));
        Revoke();
        _partition.Apply(int.MaxValue);
        _partition.RunDue();
        _partition.ChangeLeader(survive: 1);
        _partition.Settle();
        Assert.Equal(0, new ByteReader(_partition.Query(PrimitiveKind.Barrier, "a", (byte)BarrierOperation.Count).AsSpan(1)).Int64());
    }

    [Fact]
    public void Older_rules_still_grant_a_revoked_waiter()
    {
        _partition.Level = Since.RevokedWaiters - 1;
        Join(1, PrimitiveKind.Lock);
        Join(Revoked, PrimitiveKind.Lock);
        Revoke();
        _partition.End(1);
        _partition.Settle();
        Assert.Equal([Revoked], Holders(PrimitiveKind.Lock));
    }

    private long Join(long session, PrimitiveKind kind, bool shared = false) =>
        _partition.Send(session, kind, "a", (byte)WaitQueueOperation.Join, w => WaitQueueArguments.Join(w, 1, 1, shared, true));

    private void Revoke()
    {
        _partition.Send(9, PrimitiveKind.Sessions, $"0x{Revoked:x}", (byte)SessionOperation.End);
        _partition.Revoked.Add(Revoked);
    }

    private List<long> Holders(PrimitiveKind kind)
    {
        var r = new ByteReader(_partition.Query(kind, "a", (byte)WaitQueueOperation.Holders).AsSpan(1));
        var sessions = new List<long>();
        for (int count = r.Int32(); count > 0; count--)
            sessions.Add(WaiterEntry.Read(ref r).Session);
        return sessions;
    }
}
