using System.Buffers.Binary;
using Quorate.Primitives.Tree;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests the commands that a Byzantine member orders under its own valid signature (pbft.md §17 H2 to H4). They must not crash any member,
/// or affect the clients of other members.
/// </summary>
public sealed class ByzantineMemberTests
{
    private const byte Correct = 1,
        Here = 3,
        Faulty = 4;
    private static readonly byte[] s_anonymous = Identities.OfAddress("127.0.0.1");
    private static readonly PublicKey s_key = PublicKey.Of([.. Enumerable.Repeat((byte)7, PublicKey.Bytes)]);
    private readonly SessionHost _sessions;
    private readonly CertifiedState _state;
    private readonly long[] _numbers = new long[8];
    private long _now = 1_000_000;
    private byte[]? _answer;
    private Action? _betweenTurns;

    public ByzantineMemberTests()
    {
        var node = new SessionCluster(1)[1];
        var four = new ClusterConfiguration(
            Enumerable.Range(1, 4).Select(i => new ConfiguredMember(new ReplicaId((byte)i), DirectoryOf((byte)i), true, $"m{i}:1")),
            rule: new QuorumRule(QuorumKind.Byzantine)
        );
        _sessions = new SessionHost(
            new ReplicaId(Here),
            DirectoryOf(Here),
            1,
            new SessionOptions { Meter = new TurnMeter(budget: 4) }, // every step ends a turn
            new DataTree(),
            new PeerFrames(node.Mesh),
            node,
            node
        );
        _sessions.Begin(four);
        var history = new History.ReplicaHistory(new PbftCore(new PbftOptions()), new LogMap(), node);
        _state = new CertifiedState(_sessions, new PbftOptions(), history)
        {
            Approved = (_, _, _) => { },
            Ordered = _ => { },
            Answered = (_, _, result) => _answer = result,
        };
        _state.Begin(four);
        for (byte m = 1; m <= 2; m++)
            Order(m, Settings(m));
        Assert.NotEmpty(_sessions.Table.Settings);
    }

    private static ulong DirectoryOf(byte member) => 100UL + member;

    /// <summary>Applies one slot with one envelope that the specified member has signed.</summary>
    private void Order(byte by, params byte[][] commands)
    {
        var body = new ByteWriter();
        foreach (byte[] command in commands)
            body.Sized(command);
        Order(new Envelope(EnvelopeKind.Request, DirectoryOf(by), Digest.Of(body.Written), body.Written.ToArray()));
    }

    private void Order(Envelope envelope)
    {
        var batch = new Batch(_now++, [envelope]);
        var entry = new Decision(batch, new CommitCertificate(default, _sessions.AppliedIndex + 1, batch.Digest, [])).ToEntry();
        var steps = _state.Apply(
            new EntryView
            {
                Index = _sessions.AppliedIndex + 1,
                Term = 1,
                Kind = entry.Kind,
                Payload = entry.Payload.Span,
            }
        );
        var work = new CertifiedWork(_sessions);
        for (work.Start(steps); work.IsRunning; work.Continue())
            _betweenTurns?.Invoke();
    }

    private static byte[] Settings(byte member)
    {
        var w = new ByteWriter();
        new Command { Kind = CommandKind.Settings, Member = member }.WriteHeader(w);
        w.Sized([]);
        w.Int32(Limits.MaxEntryBytes);
        w.UInt32(Limits.EpochCounterLimit);
        w.Sized(new DataTree().Settings);
        return w.Written.ToArray();
    }

    /// <summary>Encodes the next request of a member's stream.</summary>
    private byte[] Numbered(byte member, CommandKind kind, long session, long connection, ReadOnlySpan<byte> body)
    {
        var w = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Request,
            Member = member,
            Position = new StreamPosition(DirectoryOf(member), 1, ++_numbers[member]),
        }.WriteHeader(w);
        StreamRequest.WriteHeader(w.Take(StreamRequest.HeaderBytes), kind, session, connection);
        w.Bytes(body);
        return w.Written.ToArray();
    }

    private long Open(byte member, long connection)
    {
        byte[] body = new byte[20];
        BinaryPrimitives.WriteInt32LittleEndian(body, 30_000);
        Order(member, Numbered(member, CommandKind.Open, 0, connection, body));
        return _sessions.Table.Sessions.Where(s => s.Attached == new Attachment(member, 1, connection)).Max(s => s.Id);
    }

    private static byte[] Create(string path, int flags = 0)
    {
        var w = new ByteWriter();
        TreeRequests.Begin(w, s_anonymous);
        TreeRequests.Create(w, TreeOp.Create, System.Text.Encoding.UTF8.GetBytes(path), "data"u8, false);
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(w, flags);
        return w.Written.ToArray();
    }

    private static Envelope Sign(long sequence, byte[] operation)
    {
        byte[] body = new ClientOperation(sequence, operation, s_key).Encode();
        return new Envelope(EnvelopeKind.Direct, s_key.Number, Digest.Of(body), body);
    }

    private int Nodes => (int)((DataTree)_sessions.Machine).NodeCount;

    /// <summary>The applied index already counts the slot, so a sync that was answered meanwhile would show too little.</summary>
    [Fact]
    public void A_slot_of_several_turns_is_hidden_until_its_last_command()
    {
        long session = Open(Correct, 7);
        int before = Nodes;
        HashSet<(int Created, bool IsHidden)> seen = [];
        _betweenTurns = () => seen.Add((Nodes - before, _sessions.IsApplying));

        Order(Correct, [.. "abc".Select(name => Numbered(Correct, CommandKind.Write, session, 7, Create("/" + name)))]);

        Assert.Equal([(1, true), (2, true), (3, true)], seen);
        Assert.False(_sessions.IsApplying);
    }

    [Fact]
    public void A_direct_client_gets_the_whole_result_of_a_transaction_of_several_turns()
    {
        var multi = new ByteWriter();
        int count = TreeRequests.Multi(multi);
        foreach (string path in (string[])["/first", "/second", "/third"])
            multi.Bytes(Create(path).AsSpan(4 + s_anonymous.Length));
        TreeRequests.MultiEnd(multi, count, 3);
        Order(Sign(1, DirectOperation.Open(30_000, _sessions.AppliedIndex)));
        int turns = 0;
        (_answer, _betweenTurns) = (null, () => turns += _answer is null && _sessions.IsApplying ? 1 : 0);

        Order(Sign(2, DirectOperation.Of(DirectKind.Write, multi.Written)));

        Assert.InRange(turns, 3, 4);
        Assert.Matches("(?s)/first.*/second.*/third", System.Text.Encoding.Latin1.GetString(_answer!));
    }

    [Fact]
    public void A_member_cannot_act_for_the_clients_of_another()
    {
        long session = Open(Correct, 7);
        int before = Nodes;
        long number = _numbers[Correct];
        byte[] write = Numbered(Correct, CommandKind.Write, session, 7, Create("/invented")),
            close = Numbered(Correct, CommandKind.Close, session, 7, default);
        _numbers[Correct] = number;
        Order(Faulty, write);
        Order(Faulty, close);
        write[1] = Faulty; // in its own name, with the other member's stream
        Order(Faulty, write);
        Assert.Equal(before, Nodes);
        Order(Faulty, Numbered(Faulty, CommandKind.Write, session, 7, Create("/of-anothers-session")));
        Order(Faulty, Numbered(Faulty, CommandKind.Close, session, 7, default));
        Assert.Equal(before, Nodes);
        Order(Correct, Numbered(Correct, CommandKind.Write, session, 7, Create("/own")));
        Assert.Equal(before + 1, Nodes);
    }

    /// <summary>
    /// No frontend has validated these requests before every member applies them. One that made apply throw would stop all members.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void Malformed_commands_of_a_member_crash_no_replica()
    {
        long kept = Open(Correct, 7),
            own = Open(Faulty, 3);
        Order(Correct, Numbered(Correct, CommandKind.Write, kept, 7, Create("/kept", flags: 1)));
        var random = new Prng(4);
        int commands = (int)Amounts.Of(8_000, 60_000);
        for (int i = 0; i < commands; i++)
        {
            byte[] command = RandomCommand(ref random, own);
            if (random.Chance(0.8))
                command = Corrupt(ref random, command);
            Order(Faulty, command);
            _numbers[Faulty] = _sessions.Table.PositionOf(Faulty).Number;
            if (_sessions.Table.Find(own) is null)
                own = Open(Faulty, 3);
        }
        Assert.Equal(new Attachment(Correct, 1, 7), _sessions.Table.Find(kept)!.Attached);
        int before = Nodes;
        Order(Correct, Numbered(Correct, CommandKind.Write, kept, 7, Create("/still-there")));
        Assert.Equal(before + 1, Nodes);
        Assert.True(_sessions.Table.PositionOf(Faulty).Number > commands / 2, "most commands must be accepted into the stream");
        _state.Digests();
    }

    /// <summary>Any client can sign a direct operation.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void Malformed_operations_of_a_direct_client_crash_no_replica()
    {
        var random = new Prng(5);
        int before = Nodes,
            opened = 0;
        int operations = (int)Amounts.Of(8_000, 60_000);
        for (int i = 1; i <= operations; i++)
        {
            byte[] operation = random.Below(6) switch
            {
                0 => DirectOperation.Of(DirectKind.Close),
                1 => DirectOperation.Of(DirectKind.Read, "/zookeeper"u8),
                2 or 3 => DirectOperation.Of(DirectKind.Write, Create("/direct" + random.Below(1000)).AsSpan(4 + s_anonymous.Length)),
                _ => DirectOperation.Open(30_000, _sessions.AppliedIndex),
            };
            if (random.Chance(0.5))
                operation = Corrupt(ref random, operation, from: 0);
            Order(Sign(i, operation));
            if (_state.Clients.Find(s_key.Number) is { Session: not 0 })
                opened++;
        }
        Assert.True(opened > operations / 6 && Nodes > before + 100, $"{opened} operations of an open session, {Nodes} nodes");
        _state.Digests();
    }

    /// <summary>
    /// If long answers were kept for retries, a client with many keys could fill the state and the snapshots of all members. A retry
    /// therefore repeats the read, and does not renew the session.
    /// </summary>
    [Fact]
    public void Long_answers_do_not_fill_the_state()
    {
        long session = Open(Correct, 7);
        var large = new ByteWriter();
        TreeRequests.Begin(large, s_anonymous);
        TreeRequests.SetData(large, "/large"u8, new byte[100_000], false, -1);
        Order(Correct, Numbered(Correct, CommandKind.Write, session, 7, Create("/large")));
        Order(Correct, Numbered(Correct, CommandKind.Write, session, 7, large.Written));
        Order(Sign(1, DirectOperation.Open(30_000, _sessions.AppliedIndex)));
        var question = Sign(2, DirectOperation.Of(DirectKind.Read, "/large"u8));
        Order(question);
        Assert.InRange(_answer!.Length, 100_000, 101_000);
        Assert.InRange(_state.Part(2).Length, 1, 1_000);
        byte[] before = _answer,
            state = _state.Part(1).ToArray();
        _answer = null;
        Order(question);
        Order(Sign(2, DirectOperation.Of(DirectKind.Write, Create("/twice").AsSpan(4 + s_anonymous.Length))));
        Assert.Null(_answer);
        Assert.Equal(
            before[9..],
            _state.Clients.Again(_state.Clients.Find(s_key.Number)!, ClientOperation.Read(question.Body)!.Value)[9..]
        );
        Assert.Equal(state, _state.Part(1));
    }

    /// <summary>
    /// An unordered read is anonymous. If the ACL distinguishes between clients, a quorum's refusal would also reach those with permission.
    /// </summary>
    [Fact]
    public void A_node_with_a_restricted_ACL_is_read_only_through_the_log()
    {
        long session = Open(Correct, 7);
        Order(Correct, Numbered(Correct, CommandKind.Write, session, 7, Create("/some")));
        byte[] question = DirectOperation.Of(DirectKind.Read, "/some"u8);
        Assert.NotNull(_state.Clients.Read(question));
        var only = new ByteWriter();
        TreeRequests.Begin(only, s_anonymous);
        TreeRequests.SetAcl(only, "/some"u8);
        TreeRequests.Acls(only, 1);
        TreeRequests.Acl(only, 1, "ip"u8, "10.0.0.1"u8);
        TreeRequests.SetAclEnd(only, -1);
        Order(Correct, Numbered(Correct, CommandKind.Write, session, 7, only.Written));
        Assert.Null(_state.Clients.Read(question));
    }

    private void Vote(byte member, long number, long on, bool silent)
    {
        var session = _sessions.Table.Find(on)!;
        var w = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Vote,
            Member = member,
            Session = on,
            Connection = session.Attached.Connection,
            Position = new StreamPosition(DirectoryOf(member), session.Attached.Run, number),
        }.WriteHeader(w);
        w.Byte(session.Attached.Member);
        w.Byte(silent ? (byte)1 : (byte)0);
        w.UInt64(1);
        Order(member, w.Written.ToArray());
    }

    /// <summary>
    /// 1. Member 2 votes that a session is silent, receives a keep-alive, and withdraws the vote.
    /// 2. The Byzantine primary orders member 2's next vote, on another session, before the withdrawal.
    /// 3. By then member 3 is cut off and votes too. With the primary, that would be three of four (pbft.md §17 H3).
    /// </summary>
    [Fact]
    public void A_silence_vote_is_withdrawn_in_any_order_that_the_primary_chooses()
    {
        long session = Open(Correct, 7),
            other = Open(Correct, 8);
        Vote(2, 1, session, silent: true);
        Vote(2, 3, other, silent: true);
        Vote(2, 2, session, silent: false);
        Vote(2, 1, session, silent: true); // a replay of the old vote
        Vote(Here, 1, session, silent: true);
        Vote(Faulty, 1, session, silent: true);
        Assert.NotNull(_sessions.Table.Find(session));
        Vote(2, 4, session, silent: true);
        Assert.Null(_sessions.Table.Find(session));
    }

    /// <summary>A replayed withdrawal must not cancel a later vote, or a lock might never be released.</summary>
    [Fact]
    public void An_old_withdrawal_does_not_cancel_a_later_vote()
    {
        long session = Open(Correct, 7);
        Vote(2, 1, session, silent: true);
        Vote(2, 2, session, silent: false);
        Vote(2, 3, session, silent: true);
        Vote(2, 2, session, silent: false);
        Vote(Here, 1, session, silent: true);
        Vote(Faulty, 1, session, silent: true);
        Assert.Null(_sessions.Table.Find(session));
    }

    /// <summary>
    /// 1. The Byzantine member 4 votes that a session is silent, and is replaced.
    /// 2. Another member may now be Byzantine.
    /// 3. With one member that is cut off, they would be three of four, although only one of them is correct.
    /// </summary>
    [Fact]
    public void The_vote_of_a_replaced_member_does_not_count_for_its_successor()
    {
        long session = Open(Correct, 7);
        Vote(Faulty, 1, session, silent: true);
        var others = _sessions.Configuration;
        _sessions.ApplyConfiguration(others.With(new ConfiguredMember(new ReplicaId(Faulty), 999, true, "m4:1")));
        Vote(2, 1, session, silent: true);
        Vote(Here, 1, session, silent: true);
        Assert.NotNull(_sessions.Table.Find(session));
    }

    private byte[] RandomCommand(ref Prng random, long own)
    {
        string path = "/evil" + random.Below(20);
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(path);
        var w = new ByteWriter();
        switch (random.Below(9))
        {
            case 0:
                return Numbered(Faulty, CommandKind.Open, 0, random.Below(5), new byte[20]);
            case 1:
                return Numbered(Faulty, CommandKind.Attach, own, 3, new byte[20]);
            case 2:
                return Numbered(Faulty, CommandKind.Close, own, 3, default);
            case 3:
                TreeRequests.Begin(w, s_anonymous);
                TreeRequests.Delete(w, bytes, -1);
                break;
            case 4:
                TreeRequests.Begin(w, s_anonymous);
                TreeRequests.SetData(w, bytes, "x"u8, false, -1);
                break;
            case 5:
                TreeRequests.Begin(w, s_anonymous);
                TreeRequests.SetAcl(w, bytes);
                TreeRequests.Acls(w, 1);
                TreeRequests.Acl(w, 31, "world"u8, "anyone"u8);
                TreeRequests.SetAclEnd(w, -1);
                break;
            case 6:
                TreeRequests.Begin(w, s_anonymous);
                int at = TreeRequests.Multi(w);
                TreeRequests.Check(w, bytes, -1);
                TreeRequests.SetData(w, bytes, "y"u8, false, -1);
                TreeRequests.MultiEnd(w, at, 2);
                break;
            case 7:
                new Command
                {
                    Kind = random.Below(2) == 0 ? CommandKind.SweepRequest : CommandKind.Vote,
                    Member = Faulty,
                    Session = own,
                    Connection = 3,
                    Position = new StreamPosition(DirectoryOf(Faulty), 1, random.Below(1000)),
                }.WriteHeader(w);
                w.Bytes(Create(path));
                return w.Written.ToArray();
            default:
                return Numbered(Faulty, CommandKind.Write, own, 3, Create(path, flags: (int)random.Below(7)));
        }
        return Numbered(Faulty, CommandKind.Write, own, 3, w.Written);
    }

    private const int StreamFields = 42; // kind, member, term, stamp, position

    /// <summary>Truncates a command or changes its bytes, after the fields that identify its stream.</summary>
    private static byte[] Corrupt(ref Prng random, byte[] command, int from = StreamFields)
    {
        byte[] corrupted = random.Below(4) == 0 ? command[..(from + (int)random.Below(command.Length - from + 1))] : [.. command];
        for (long times = random.Below(4); times > 0 && corrupted.Length > from; times--)
        {
            int at = from + (int)random.Below(corrupted.Length - from);
            corrupted[at] = random.Below(3) switch
            {
                0 => 255,
                1 => (byte)random.Below(256),
                _ => (byte)(corrupted[at] ^ (1 << (int)random.Below(8))),
            };
        }
        if (random.Below(20) == 0 && corrupted.Length > 0)
            corrupted[0] = (byte)random.Below(20);
        return corrupted;
    }
}
