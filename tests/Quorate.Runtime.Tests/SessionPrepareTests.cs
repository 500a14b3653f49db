using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests that every request number becomes exactly one effective entry, validated against the applied table and the pending changes
/// (sessions.md §2, §4.2).
/// </summary>
public class SessionPrepareTests
{
    private const ulong Directory = 77,
        Run = 3;
    private static readonly ClusterConfiguration s_members = new([new ConfiguredMember(new ReplicaId(1), Directory, true, "a:1")]);
    private readonly SessionTable _table = new();
    private readonly EchoMachine _machine = new();
    private readonly SessionPrepare _prepare;

    public SessionPrepareTests()
    {
        _prepare = new SessionPrepare(_table, _machine, 4096);
        _table.OpenTerm(5, true);
        _prepare.Open(5);
    }

    [Fact]
    public void A_number_is_accepted_only_as_the_next_of_the_newest_run_of_the_configured_directory()
    {
        Assert.True(_prepare.IsNextInStream(1, At(1), s_members));
        Assert.False(_prepare.IsNextInStream(1, At(2), s_members));
        Assert.False(_prepare.IsNextInStream(1, At(1) with { Directory = 78 }, s_members));
        Assert.False(_prepare.IsNextInStream(2, At(1), s_members));
        Take(CommandKind.Empty, 1, 0, 1);
        Assert.False(_prepare.IsNextInStream(1, At(1), s_members));
        Assert.True(_prepare.IsNextInStream(1, At(2), s_members));
        Assert.True(_prepare.IsNextInStream(1, At(1) with { Run = Run + 1 }, s_members));
        Assert.False(_prepare.IsNextInStream(1, At(2) with { Run = Run + 1 }, s_members));
        Assert.False(_prepare.IsNextInStream(1, At(1) with { Run = Run - 1 }, s_members));
    }

    [Fact]
    public void The_next_leadership_continues_from_the_position_in_the_table()
    {
        _table.Advance(1, At(7));
        _prepare.Open(6);
        Assert.True(_prepare.IsNextInStream(1, At(8), s_members));
        Assert.False(_prepare.IsNextInStream(1, At(7), s_members));
    }

    [Fact]
    public void A_write_of_a_connection_that_a_pending_attach_has_replaced_is_stale()
    {
        var session = _table.Add(1, 4000, 9, new Attachment(1, Run, 10));
        Assert.Equal(CommandKind.Write, Take(CommandKind.Write, 1, session.Id, 10));
        Assert.Equal(CommandKind.Attach, Take(CommandKind.Attach, 2, session.Id, 11, Handshake(9)));
        Assert.Equal(CommandKind.Stale, Take(CommandKind.Write, 3, session.Id, 10));
        Assert.Equal(CommandKind.Write, Take(CommandKind.Write, 4, session.Id, 11));
    }

    [Fact]
    public void A_closed_session_is_unknown_to_everything_prepared_after_its_close()
    {
        var session = _table.Add(1, 4000, 9, new Attachment(1, Run, 10));
        Assert.Equal(CommandKind.Close, Take(CommandKind.Close, 1, session.Id, 10));
        Assert.Equal([session.Id], _machine.Ended);
        Assert.Equal(CommandKind.Stale, Take(CommandKind.Write, 2, session.Id, 10));
        Assert.Equal(AttachStatus.UnknownSession, TakeAttach(3, session.Id, 9));
        Assert.False(_prepare.PrepareExpire(session, 0, new ByteWriter()));
    }

    [Fact]
    public void An_expire_is_dropped_when_the_session_has_a_newer_attachment_even_a_pending_one()
    {
        var session = _table.Add(1, 4000, 9, new Attachment(1, Run, 10));
        Take(CommandKind.Attach, 1, session.Id, 11, Handshake(9));
        Assert.False(_prepare.PrepareExpire(session, 0, new ByteWriter()));
        _prepare.Open(6);
        Assert.True(_prepare.PrepareExpire(session, 0, new ByteWriter()));
        Assert.False(_prepare.PrepareExpire(session, 0, new ByteWriter()));
    }

    [Fact]
    public void A_handshake_with_a_wrong_password_or_an_unknown_session_gets_its_verdict_in_the_log()
    {
        var session = _table.Add(1, 4000, 9, new Attachment(1, Run, 10));
        Assert.Equal(AttachStatus.WrongPassword, TakeAttach(1, session.Id, 8));
        Assert.Equal(AttachStatus.UnknownSession, TakeAttach(2, 123, 9));
        Assert.Equal(AttachStatus.Attached, TakeAttach(3, session.Id, 9));
    }

    [Fact]
    public void Pending_changes_are_released_when_their_transaction_was_applied_and_not_before()
    {
        var session = _table.Add(1, 4000, 9, new Attachment(1, Run, 10));
        Take(CommandKind.Attach, 1, session.Id, 11, Handshake(9));
        Take(CommandKind.Empty, 2, 0, 0);
        _prepare.OnApplied(); // the attach is applied
        session.Attached = new Attachment(1, Run, 11);
        Assert.Equal(1, _machine.Released);
        Assert.Equal(CommandKind.Write, Take(CommandKind.Write, 3, session.Id, 11));
        Assert.Equal(2, _prepare.InFlight);
    }

    /// <summary>A client may name versions that this leader has not applied yet (primitives.md §2).</summary>
    [Fact]
    public void A_transaction_knows_the_zxid_that_apply_will_give_it()
    {
        var session = _table.Add(1, 4000, 9, new Attachment(1, Run, 10));
        _table.NextZxid();
        _prepare.Open(5);
        Take(CommandKind.Attach, 1, session.Id, 11, Handshake(9)); // takes no zxid
        Take(CommandKind.Write, 2, session.Id, 11);
        Take(CommandKind.Write, 3, session.Id, 10); // stale, so it takes no zxid
        Take(CommandKind.Open, 4, 0, 12, Handshake(9));
        _prepare.PrepareSweep([1], 0, new ByteWriter());
        _prepare.PrepareEpoch(0, new ByteWriter());
        Take(CommandKind.Write, 5, session.Id, 11);
        Take(CommandKind.Close, 6, session.Id, 11);
        _prepare.PrepareSweep([1], 0, new ByteWriter());
        const long epoch = 5L << 32,
            next = 6L << 32;
        Assert.Equal([epoch + 2, epoch + 4, next + 1, next + 3], _machine.PredictedZxids);

        for (int i = 0; i < 6; i++)
            _prepare.OnApplied();
        Assert.Equal(next + 4, Sweep()); // prepared transactions count, not only applied ones
        _prepare.Open(6);
        _table.OpenTerm(9, true);
        Assert.Equal((9L << 32) + 1, Sweep());

        long Sweep()
        {
            _prepare.PrepareSweep([1], 0, new ByteWriter());
            return _machine.PredictedZxids[^1];
        }
    }

    /// <summary>A quorum certifies these bytes, so all releases must write the same.</summary>
    [Fact]
    public void The_sorted_encoding_has_the_order_of_signed_ids_and_is_read_in_steps()
    {
        foreach (byte member in (byte[])[2, 200, 0, 1, 255])
            _table.Add(member, 4000, 0, default, [new SessionLock(1, member)]);
        _table.Revoke(_table.Sessions[0]);
        long[] ids = [.. _table.Sessions.Select(static s => s.Id).Order()];
        var bytes = new ByteWriter();

        Assert.Equal([.. ids, .. ids], _table.WriteSorted(bytes).Select(static s => s.Id));

        var other = new SessionTable();
        int steps = 0;
        for (int read = 0; read < bytes.Length; steps++)
            Assert.True(other.ReadSome(bytes.Written, ref read, max: 1));
        Assert.Equal((9, _table.Digest), (steps, other.Digest));
        Assert.All(_table.Sessions, s => Assert.Equal(s.Locks, other.Find(s.Id)!.Locks));
    }

    [Fact]
    public void The_table_survives_encoding()
    {
        for (int i = 0; i < 50; i++)
            _table.Add((byte)(1 + i % 3), 4000 + i, (UInt128)i << 70, new Attachment(1, Run, i));
        _table.Remove(_table.Sessions[7]);
        _table.Attach(_table.Sessions[11], new Attachment(2, Run, 99), 7000);
        _table.Advance(3, new StreamPosition(5, 6, 7));
        _table.NextZxid();
        _table.Stamp(123456);
        var bytes = new ByteWriter();
        _table.WriteTo(bytes);
        var other = new SessionTable();
        Assert.True(other.ReadFrom(bytes.Written));
        Assert.Equal(_table.Digest, other.Digest);
        var again = new ByteWriter();
        other.WriteTo(again);
        Assert.Equal(bytes.Written.ToArray(), again.Written.ToArray());
        Assert.False(new SessionTable().ReadFrom(bytes.Written[..^1]));

        // Reading it in parts gives the same table.
        var parts = new SessionTable();
        int read = 0,
            steps = 0;
        for (; read < bytes.Length; steps++)
            Assert.True(parts.ReadSome(bytes.Written, ref read, 10));
        Assert.Equal(5, steps);
        Assert.Equal(_table.Digest, parts.Digest);
    }

    private static StreamPosition At(long n) => new(Directory, Run, n);

    private static byte[] Handshake(ulong password)
    {
        var w = new ByteWriter();
        w.Int32(4000);
        w.UInt64(password);
        w.UInt64(0);
        return w.Written.ToArray();
    }

    private CommandKind Take(CommandKind kind, long n, long session, long connection, byte[]? body = null) =>
        Entry(kind, n, session, connection, body).Kind;

    private AttachStatus TakeAttach(long n, long session, ulong password) =>
        (AttachStatus)Entry(CommandKind.Attach, n, session, 50 + n, Handshake(password)).Body[0];

    private Command Entry(CommandKind kind, long n, long session, long connection, byte[]? body)
    {
        var w = new ByteWriter();
        _prepare.Prepare(
            1,
            At(n),
            new StreamRequest
            {
                Kind = kind,
                Session = session,
                Connection = connection,
                Body = body,
            },
            1000,
            w
        );
        return Command.Read(w.Written.ToArray());
    }

    private sealed class EchoMachine : IStateMachine
    {
        public List<long> Ended { get; } = [];
        public long Released { get; private set; }
        public ulong Digest => 0;
        public long EncodedBytes => 0;
        public long RowCount => 0;
        public List<long> PredictedZxids { get; } = [];

        public void Prepare(in PrepareContext context, ReadOnlySpan<byte> request, ByteWriter transaction)
        {
            PredictedZxids.Add(context.Zxid);
            transaction.Bytes(request);
        }

        public void PrepareSessionEnd(long sequence, long session) => Ended.Add(session);

        public void ReleasePending(long sequence) => Released = sequence;

        public void ResetPending() => Released = 0;

        public void Apply(in ApplyContext context, ReadOnlySpan<byte> transaction, IApplySink sink, ByteWriter result) =>
            result.Bytes(transaction);

        public void ApplySessionEnd(in ApplyContext context, long session, IApplySink sink) { }

        public void BeginSnapshot(ByteWriter firstSlice) { }

        public bool WriteSnapshotSlice(int bytes, ByteWriter into) => true;

        public void AbandonSnapshot() { }

        public void BeginRestore() { }

        public bool RestoreSlice(ReadOnlySpan<byte> slice) => true;

        public bool EndRestore() => true;
    }
}
