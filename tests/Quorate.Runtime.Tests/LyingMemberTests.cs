using System.Buffers.Binary;
using Quorate.Primitives.Tree;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>
/// What a member that lies puts into the order comes to everybody's apply, under its own good signature (pbft.md §17 H2 to H4). Whatever it is, nobody falls over it, and nothing of another member's clients is touched.
/// </summary>
public sealed class LyingMemberTests
{
    private const byte Honest = 1,
        Here = 3,
        Liar = 4;
    private static readonly byte[] s_nobody = Identities.OfAddress("127.0.0.1");
    private readonly SessionHost _sessions;
    private readonly CertifiedState _state;
    private readonly long[] _numbers = new long[8];
    private long _now = 1_000_000;
    private byte[]? _answer;

    public LyingMemberTests()
    {
        var node = new SessionStage(1)[1];
        var four = new ClusterConfiguration(
            Enumerable.Range(1, 4).Select(i => new ConfiguredMember(new ReplicaId((byte)i), DirectoryOf((byte)i), true, $"m{i}:1")),
            rule: new QuorumRule(QuorumKind.Byzantine)
        );
        _sessions = new SessionHost(
            new ReplicaId(Here),
            DirectoryOf(Here),
            1,
            new SessionOptions(),
            new DataTree(),
            new PeerFrames(node.Mesh),
            node,
            node
        );
        _sessions.Begin(four);
        _state = new CertifiedState(_sessions, new PbftOptions())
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

    /// <summary>One slot with one envelope, signed by this member.</summary>
    private void Order(byte by, byte[] command)
    {
        var body = new ByteWriter();
        body.Sized(command);
        Order(new Envelope(EnvelopeKind.Request, DirectoryOf(by), Digest.Of(body.Written), body.Written.ToArray()));
    }

    private void Order(Envelope envelope)
    {
        var batch = new Batch(_now++, [envelope]);
        var entry = new Decision(batch, new CommitCertificate(default, _sessions.AppliedIndex + 1, batch.Digest, [])).ToEntry();
        _state.Apply(
            new EntryView
            {
                Index = _sessions.AppliedIndex + 1,
                Term = 1,
                Kind = entry.Kind,
                Payload = entry.Payload.Span,
            }
        );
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

    /// <summary>The next number of a member's stream.</summary>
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
        TreeRequests.Begin(w, s_nobody);
        TreeRequests.Create(w, TreeOp.Create, System.Text.Encoding.UTF8.GetBytes(path), "data"u8, false);
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(w, flags);
        return w.Written.ToArray();
    }

    private int Nodes => (int)((DataTree)_sessions.Machine).NodeCount;

    [Fact]
    public void It_speaks_for_itself_only()
    {
        long session = Open(Honest, 7);
        int before = Nodes;
        long number = _numbers[Honest];
        byte[] write = Numbered(Honest, CommandKind.Write, session, 7, Create("/invented")),
            close = Numbered(Honest, CommandKind.Close, session, 7, default);
        _numbers[Honest] = number;
        Order(Liar, write);
        Order(Liar, close);
        write[1] = Liar; // in its own name, with the other one's stream
        Order(Liar, write);
        Assert.Equal(before, Nodes);
        Order(Liar, Numbered(Liar, CommandKind.Write, session, 7, Create("/of-anothers-session")));
        Order(Liar, Numbered(Liar, CommandKind.Close, session, 7, default));
        Assert.Equal(before, Nodes);
        Order(Honest, Numbered(Honest, CommandKind.Write, session, 7, Create("/own")));
        Assert.Equal(before + 1, Nodes);
    }

    /// <summary>Its requests are judged where nobody's face has looked at them before: at every member's apply. One that made apply throw would stop them all.</summary>
    [Fact]
    public void Nobody_falls_over_what_it_says()
    {
        long kept = Open(Honest, 7),
            own = Open(Liar, 3);
        Order(Honest, Numbered(Honest, CommandKind.Write, kept, 7, Create("/kept", flags: 1)));
        var chance = new Prng(4);
        for (int i = 0; i < 60_000; i++)
        {
            byte[] said = Any(ref chance, own);
            if (chance.Chance(0.8))
                said = Bend(ref chance, said);
            Order(Liar, said);
            _numbers[Liar] = _sessions.Table.PositionOf(Liar).Number;
            if (_sessions.Table.Find(own) is null)
                own = Open(Liar, 3);
        }
        Assert.Equal(new Attachment(Honest, 1, 7), _sessions.Table.Find(kept)!.Attached);
        int before = Nodes;
        Order(Honest, Numbered(Honest, CommandKind.Write, kept, 7, Create("/still-there")));
        Assert.Equal(before + 1, Nodes);
        Assert.True(_sessions.Table.PositionOf(Liar).Number > 30_000, "most of it must be judged");
        _state.Digests();
    }

    /// <summary>And what a direct client signs comes from anybody at all.</summary>
    [Fact]
    public void Nobody_falls_over_what_a_client_signs()
    {
        var key = PublicKey.Of([.. Enumerable.Repeat((byte)7, PublicKey.Bytes)]);
        var chance = new Prng(5);
        int before = Nodes,
            opened = 0;
        for (int i = 1; i <= 60_000; i++)
        {
            byte[] operation = chance.Below(6) switch
            {
                0 => DirectOperation.Of(DirectKind.Close),
                1 => DirectOperation.Of(DirectKind.Read, "/zookeeper"u8),
                2 or 3 => DirectOperation.Of(DirectKind.Write, Create("/direct" + chance.Below(1000)).AsSpan(4 + s_nobody.Length)),
                _ => DirectOperation.Open(30_000, _sessions.AppliedIndex),
            };
            if (chance.Chance(0.5))
                operation = Bend(ref chance, operation, from: 0);
            byte[] body = new ClientOperation(i, operation, key).Encode();
            Order(new Envelope(EnvelopeKind.Direct, key.Number, Digest.Of(body), body));
            if (_state.Clients.Find(key.Number) is { Session: not 0 })
                opened++;
        }
        Assert.True(opened > 10_000 && Nodes > before + 100, $"{opened} operations of an open session, {Nodes} nodes");
        _state.Digests();
    }

    /// <summary>1 A client reads something long, in many operations or under many keys. 2 Kept for whoever asks again, each would be in everybody's state and snapshots. 3 So it is read again, which no session lives on.</summary>
    [Fact]
    public void Long_answers_do_not_fill_the_state()
    {
        long session = Open(Honest, 7);
        var large = new ByteWriter();
        TreeRequests.Begin(large, s_nobody);
        TreeRequests.SetData(large, "/large"u8, new byte[100_000], false, -1);
        Order(Honest, Numbered(Honest, CommandKind.Write, session, 7, Create("/large")));
        Order(Honest, Numbered(Honest, CommandKind.Write, session, 7, large.Written));
        var key = PublicKey.Of([.. Enumerable.Repeat((byte)7, PublicKey.Bytes)]);
        Envelope Sign(long sequence, byte[] operation)
        {
            byte[] body = new ClientOperation(sequence, operation, key).Encode();
            return new Envelope(EnvelopeKind.Direct, key.Number, Digest.Of(body), body);
        }

        Order(Sign(1, DirectOperation.Open(30_000, _sessions.AppliedIndex)));
        var question = Sign(2, DirectOperation.Of(DirectKind.Read, "/large"u8));
        Order(question);
        Assert.InRange(_answer!.Length, 100_000, 101_000);
        Assert.InRange(_state.Part(2).Length, 1, 1_000);
        byte[] before = _answer,
            state = _state.Part(1).ToArray();
        _answer = null;
        Order(question);
        Order(Sign(2, DirectOperation.Of(DirectKind.Write, Create("/twice").AsSpan(4 + s_nobody.Length))));
        Assert.Null(_answer);
        Assert.Equal(before[9..], _state.Clients.Again(_state.Clients.Find(key.Number)!, ClientOperation.Read(question.Body)!.Value)[9..]);
        Assert.Equal(state, _state.Part(1));
    }

    /// <summary>A read past the order is nobody's in particular: where the access list makes a difference between clients, a quorum's "no" would be one to those who may.</summary>
    [Fact]
    public void What_only_some_may_read_is_read_in_the_order()
    {
        long session = Open(Honest, 7);
        Order(Honest, Numbered(Honest, CommandKind.Write, session, 7, Create("/some")));
        byte[] question = DirectOperation.Of(DirectKind.Read, "/some"u8);
        Assert.NotNull(_state.Clients.Read(question));
        var only = new ByteWriter();
        TreeRequests.Begin(only, s_nobody);
        TreeRequests.SetAcl(only, "/some"u8);
        TreeRequests.Acls(only, 1);
        TreeRequests.Acl(only, 1, "ip"u8, "10.0.0.1"u8);
        TreeRequests.SetAclEnd(only, -1);
        Order(Honest, Numbered(Honest, CommandKind.Write, session, 7, only.Written));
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
    /// pbft.md §17 H3: 1 Member 2 calls a session silent, hears it again and takes that back. 2 The primary lies and brings what member 2 says next, of another session, before it. 3 Member 3 hears nothing by then.
    /// With the primary they are three of four, two of which were never silent together.
    /// </summary>
    [Fact]
    public void A_word_of_silence_is_taken_back_in_whatever_order_the_primary_brings_it()
    {
        long session = Open(Honest, 7),
            other = Open(Honest, 8);
        Vote(2, 1, session, silent: true);
        Vote(2, 3, other, silent: true);
        Vote(2, 2, session, silent: false);
        Vote(2, 1, session, silent: true); // and says the old one again
        Vote(Here, 1, session, silent: true);
        Vote(Liar, 1, session, silent: true);
        Assert.NotNull(_sessions.Table.Find(session));
        Vote(2, 4, session, silent: true);
        Assert.Null(_sessions.Table.Find(session));
    }

    /// <summary>The other way round: what was taken back long ago says nothing of a later silence, or a lock would never be free again.</summary>
    [Fact]
    public void An_old_taking_back_takes_no_later_word_back()
    {
        long session = Open(Honest, 7);
        Vote(2, 1, session, silent: true);
        Vote(2, 2, session, silent: false);
        Vote(2, 3, session, silent: true);
        Vote(2, 2, session, silent: false);
        Vote(Here, 1, session, silent: true);
        Vote(Liar, 1, session, silent: true);
        Assert.Null(_sessions.Table.Find(session));
    }

    /// <summary>1 Member 4 lies, calls a session silent, and is replaced. 2 Now another one may lie. 3 With one that hears nothing they would be three of four, and only one of them is no liar.</summary>
    [Fact]
    public void The_word_of_a_member_that_was_replaced_is_not_its_successors()
    {
        long session = Open(Honest, 7);
        Vote(Liar, 1, session, silent: true);
        var others = _sessions.Configuration;
        _sessions.ApplyConfiguration(others.With(new ConfiguredMember(new ReplicaId(Liar), 999, true, "m4:1")));
        Vote(2, 1, session, silent: true);
        Vote(Here, 1, session, silent: true);
        Assert.NotNull(_sessions.Table.Find(session));
    }

    private byte[] Any(ref Prng chance, long own)
    {
        string path = "/liar" + chance.Below(20);
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(path);
        var w = new ByteWriter();
        switch (chance.Below(9))
        {
            case 0:
                return Numbered(Liar, CommandKind.Open, 0, chance.Below(5), new byte[20]);
            case 1:
                return Numbered(Liar, CommandKind.Attach, own, 3, new byte[20]);
            case 2:
                return Numbered(Liar, CommandKind.Close, own, 3, default);
            case 3:
                TreeRequests.Begin(w, s_nobody);
                TreeRequests.Delete(w, bytes, -1);
                break;
            case 4:
                TreeRequests.Begin(w, s_nobody);
                TreeRequests.SetData(w, bytes, "x"u8, false, -1);
                break;
            case 5:
                TreeRequests.Begin(w, s_nobody);
                TreeRequests.SetAcl(w, bytes);
                TreeRequests.Acls(w, 1);
                TreeRequests.Acl(w, 31, "world"u8, "anyone"u8);
                TreeRequests.SetAclEnd(w, -1);
                break;
            case 6:
                TreeRequests.Begin(w, s_nobody);
                int at = TreeRequests.Multi(w);
                TreeRequests.Check(w, bytes, -1);
                TreeRequests.SetData(w, bytes, "y"u8, false, -1);
                TreeRequests.MultiEnd(w, at, 2);
                break;
            case 7:
                new Command
                {
                    Kind = chance.Below(2) == 0 ? CommandKind.SweepRequest : CommandKind.Vote,
                    Member = Liar,
                    Session = own,
                    Connection = 3,
                    Position = new StreamPosition(DirectoryOf(Liar), 1, chance.Below(1000)),
                }.WriteHeader(w);
                w.Bytes(Create(path));
                return w.Written.ToArray();
            default:
                return Numbered(Liar, CommandKind.Write, own, 3, Create(path, flags: (int)chance.Below(7)));
        }
        return Numbered(Liar, CommandKind.Write, own, 3, w.Written);
    }

    private const int StreamFields = 42; // kind, member, term, stamp, position

    /// <summary>Behind the fields that name its own stream anything may stand.</summary>
    private static byte[] Bend(ref Prng chance, byte[] said, int from = StreamFields)
    {
        byte[] bent = chance.Below(4) == 0 ? said[..(from + (int)chance.Below(said.Length - from + 1))] : [.. said];
        for (long times = chance.Below(4); times > 0 && bent.Length > from; times--)
        {
            int at = from + (int)chance.Below(bent.Length - from);
            bent[at] = chance.Below(3) switch
            {
                0 => 255,
                1 => (byte)chance.Below(256),
                _ => (byte)(bent[at] ^ (1 << (int)chance.Below(8))),
            };
        }
        if (chance.Below(20) == 0 && bent.Length > 0)
            bent[0] = (byte)chance.Below(20);
        return bent;
    }
}
