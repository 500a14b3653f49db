using Quorate.Protocols.MultiPaxos;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.Tests.MultiPaxos;

public class MultiPaxosCodecTests
{
    private static readonly Ballot Newest = new(9, new ReplicaId(2));
    private static readonly Ballot Older = new(3, new ReplicaId(1));
    private readonly MultiPaxosCodec _codec = new();
    private readonly PayloadChunks _chunks = new();

    /// <summary>Creates a journal with two slots of an older ballot and two of the newest.</summary>
    private static JournalImage Journal()
    {
        var image = new JournalImage();
        var outbox = new Outbox();
        foreach (var ballot in new[] { Older, Older, Newest, Newest })
        {
            outbox.Clear();
            outbox.PersistAppend(image.Map.Last + 1, ballot.Term, [new Entry(EntryKind.Command, Payload.Of([(byte)ballot.Round, 7]))]);
            image.Apply(new JournalRecord(outbox.Actions[0], outbox.EntriesOf(outbox.Actions[0]).ToArray()));
        }
        return image;
    }

    private static Accept Range(long behind, long last) =>
        new()
        {
            Ballot = Newest,
            Behind = behind,
            Last = last,
            Chosen = 3,
            Round = 4,
            Connected = true,
            ProvenMicros = 5,
            ProvenLife = 6,
        };

    internal static IEnumerable<ProtocolMessage> Messages()
    {
        var known = new KnownChosen(3, Older.Term);
        AcceptedRun[] runs = [new(4, 6, Older.Term), new(7, 7, Newest.Term, Lost: true)];
        yield return new PrePrepare(Newest);
        yield return new PrePrepareReply(Newest, true, Older, known, true);
        yield return new Prepare(Newest, 4, true, Older);
        yield return new Promised
        {
            Ballot = Newest,
            Chosen = known,
            Feeds = true,
            Last = 7,
            Runs = runs,
            Run = 8,
            SentMicros = 9,
        };
        yield return new Rejected(Older, Newest);
        yield return new Fetch(1, 2, 3);
        yield return new Values
        {
            Token = 1,
            Promised = Newest,
            First = 1,
            Last = 4,
            Chosen = 2,
        };
        yield return Range(1, 4);
        yield return new Accept
        {
            Ballot = Newest,
            Behind = 4,
            Last = 4,
            Chosen = 3,
            Known = known,
            Restamped = runs,
            Round = 4,
            Connected = false,
            ProvenMicros = 5,
            ProvenLife = 6,
        };
        yield return new Accepted
        {
            Ballot = Newest,
            UpTo = 1,
            Missed = 2,
            Ruling = 3,
            Round = 4,
            LeaseMicros = 5,
            Run = 6,
            SentMicros = 7,
        };
        yield return new Install(
            Newest,
            new ConfigurationAt(2, new ClusterConfiguration([new ConfiguredMember(new ReplicaId(1), 8, true, "a:1")])),
            new BodyHandle(new SnapshotIdentity(5, Older.Term, 3), 0, 0)
        );
        yield return new Installed(Newest, 2, 3, 4, true);
        yield return new HandOver(Newest);
        yield return new ReadIndex(1, 2);
        yield return new ReadIndexReply(1, 2, 3, true);
    }

    private byte[] Encoded(ProtocolMessage message)
    {
        var bytes = new ByteWriter();
        Assert.Equal(EntryRead.Here, _codec.Encode(message, Journal(), bytes));
        return bytes.Written.ToArray();
    }

    [Fact]
    public void Every_message_survives_the_wire_byte_for_byte()
    {
        foreach (var message in Messages())
        {
            byte[] bytes = Encoded(message);
            var read = _codec.Decode(bytes, _chunks, default);
            Assert.NotNull(read);
            Assert.Equal(message.GetType(), read.GetType());
            Assert.Equal(bytes, Encoded(read));
        }
    }

    [Fact]
    public void There_is_a_sample_of_every_message()
    {
        var all = typeof(MultiPaxosMessage)
            .Assembly.GetTypes()
            .Where(t => t.Namespace == typeof(MultiPaxosMessage).Namespace && t.IsSubclassOf(typeof(ProtocolMessage)) && !t.IsAbstract);
        Assert.Equal(all.Select(t => t.Name).Order(), Messages().Select(m => m.GetType().Name).Distinct().Order());
    }

    [Fact]
    public void Entries_carry_their_stamps_kinds_and_bytes()
    {
        var entries = Assert.IsType<Accept>(_codec.Decode(Encoded(Range(1, 4)), _chunks, default)).Entries.ToArray();
        Assert.Equal([Older.Term, Newest.Term, Newest.Term], entries.Select(e => e.Ballot));
        Assert.Equal([9, 7], entries[2].Entry.Payload.Span.ToArray());
    }

    [Fact]
    public void A_compacted_range_is_not_sent() => Assert.Equal(EntryRead.Gone, _codec.Encode(Range(1, 9), Journal(), new ByteWriter()));

    [Fact]
    public void An_Accept_with_an_older_stamp_above_the_chosen_slots_is_rejected()
    {
        var bytes = new ByteWriter();
        Assert.Equal(
            EntryRead.Here,
            _codec.Encode(
                new Accept
                {
                    Ballot = Newest,
                    Behind = 0,
                    Last = 2,
                    Chosen = 1,
                    Round = 4,
                    Connected = true,
                    ProvenMicros = 5,
                    ProvenLife = 6,
                },
                Journal(),
                bytes
            )
        );
        Assert.Null(_codec.Decode(bytes.Written, _chunks, default));
    }

    [Fact]
    public void Truncated_flipped_and_random_bytes_never_throw()
    {
        var chance = new Prng(5);
        foreach (var message in Messages())
        {
            byte[] bytes = Encoded(message);
            for (int cut = 0; cut < bytes.Length; cut++)
                Assert.Null(_codec.Decode(bytes.AsSpan(0, cut), _chunks, default));
            Assert.Null(_codec.Decode([.. bytes, 0], _chunks, default));
            for (int i = 0; i < 500; i++)
            {
                byte[] bad = [.. bytes];
                bad[chance.Below(bad.Length)] ^= (byte)(1 << (int)chance.Below(8));
                _codec.Decode(bad, _chunks, default); // must not throw, or allocate by an unchecked count
            }
        }
        for (int i = 0; i < 20_000; i++)
        {
            var noise = new byte[2 + chance.Below(200)];
            for (int at = 0; at < noise.Length; at++)
                noise[at] = (byte)chance.Next();
            (noise[0], noise[1]) = (MultiPaxosCodec.Format, (byte)chance.Below(16)); // otherwise it is rejected at its first byte
            _codec.Decode(noise, _chunks, default);
        }
    }

    [Fact]
    public void A_corrupted_payload_is_rejected()
    {
        byte[] bad = Encoded(Range(1, 4));
        bad[^1] ^= 1;
        Assert.Null(_codec.Decode(bad, _chunks, default));
    }
}
