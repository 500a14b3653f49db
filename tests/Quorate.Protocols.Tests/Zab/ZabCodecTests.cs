using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Zab;

public class ZabCodecTests
{
    private readonly ZabCodec _codec = new();
    private readonly PayloadChunks _chunks = new();

    private static readonly VoterState s_word = new(ElectionState.Following, new Vote(new ReplicaId(2), new LogEnd(3, 4)), 5, 6);

    private static JournalImage Journal(params ulong[] epochs)
    {
        var image = new JournalImage();
        var outbox = new Outbox();
        foreach (ulong epoch in epochs)
        {
            outbox.Clear();
            outbox.PersistAppend(image.Map.Last + 1, epoch, [new Entry(EntryKind.Command, Payload.Of([(byte)epoch, 7]))]);
            image.Apply(new JournalRecord(outbox.Actions[0], outbox.EntriesOf(outbox.Actions[0]).ToArray()));
        }
        return image;
    }

    private static Propose Range(long prev, ulong prevEpoch, long last) =>
        new()
        {
            Epoch = 9,
            Run = 8,
            Attempt = 7,
            PrevIndex = prev,
            PrevEpoch = prevEpoch,
            Last = last,
            Commit = 3,
            Round = 4,
            ProvenMicros = 5,
        };

    private static IEnumerable<ProtocolMessage> Messages()
    {
        yield return new Call(new LogEnd(1, 2));
        yield return new CEpoch(1, 2, new LogEnd(3, 4), new LogEnd(3, 3), true, false);
        yield return new NewEpoch(5, new LogEnd(4, 9), true);
        yield return new AckEpoch
        {
            Epoch = 5,
            Run = 6,
            Attempt = 7,
            Answer = EpochAnswer.Marked,
            End = new LogEnd(4, 9),
            Committed = 3,
            Whole = 8,
            Runs = [new EpochRun(1, 1), new EpochRun(5, 4)],
            LostBase = 0,
            SentMicros = 10,
        };
        yield return Range(1, 1, 4);
        yield return Range(4, 3, 4);
        yield return new Ping
        {
            Epoch = 1,
            Run = 2,
            Attempt = 3,
            Commit = 4,
            Round = 5,
            ProvenMicros = 6,
            Sent = 7,
        };
        yield return new Ack
        {
            Epoch = 1,
            Run = 2,
            Match = 3,
            Round = 4,
            Activated = 5,
            SentMicros = 6,
        };
        yield return new Snap(
            9,
            new ConfigurationAt(2, new ClusterConfiguration([new ConfiguredMember(new ReplicaId(1), 8, true, "a:1")])),
            new BodyHandle(new SnapshotIdentity(5, 4, 3), 0, 0)
        );
        yield return new HandOver(3, new ReplicaId(2));
        yield return new SyncRequest(1, 2);
        yield return new SyncReply(1, 2, 3, true);
        yield return new LossQuestion(7, 3, [new DamagedEntry(5, 8), new DamagedEntry(6, 9)]);
        yield return new LossAnswer(7, 3, [new DamagedEntry(5, 8), new DamagedEntry(6, 9)], [true, false]);
        yield return new Notification(s_word);
        yield return new VoteQuery(4);
        yield return new VoteReply(4, s_word);
        yield return new ChallengeRequest(5);
        yield return new Challenge(5, 6);
        yield return new ChallengedVote(5, 6, s_word);
        yield return new VoteAck(5, s_word);
    }

    /// <summary>Fails if a new message type is missing from the list above.</summary>
    [Fact]
    public void Every_message_type_has_a_sample()
    {
        var kinds = typeof(ZabMessage)
            .Assembly.GetTypes()
            .Where(t =>
                !t.IsAbstract
                && t.IsSubclassOf(typeof(ProtocolMessage))
                && t.Namespace?.StartsWith(typeof(ZabMessage).Namespace!, StringComparison.Ordinal) == true
            );
        Assert.Equal(
            kinds.Select(t => t.Name).Order(StringComparer.Ordinal),
            Messages().Select(m => m.GetType().Name).Distinct().Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void Every_message_survives_the_wire_byte_for_byte()
    {
        var journal = Journal(1, 1, 2, 3);
        foreach (var message in Messages())
        {
            var bytes = new ByteWriter();
            Assert.Equal(EntryRead.Here, _codec.Encode(message, journal, bytes));
            var read = _codec.Decode(bytes.Written, _chunks, default);
            Assert.NotNull(read);
            Assert.Equal(message.GetType(), read.GetType());
            var again = new ByteWriter();
            Assert.Equal(EntryRead.Here, _codec.Encode(read, journal, again));
            Assert.Equal(bytes.Written.ToArray(), again.Written.ToArray());
        }
    }

    [Fact]
    public void Entries_carry_their_epochs_kinds_and_bytes()
    {
        var bytes = new ByteWriter();
        Assert.Equal(EntryRead.Here, _codec.Encode(Range(1, 1, 4), Journal(1, 1, 2, 3), bytes));
        var entries = Assert.IsType<Propose>(_codec.Decode(bytes.Written, _chunks, default)).Entries.ToArray();
        Assert.Equal([1UL, 2UL, 3UL], entries.Select(e => e.Term));
        Assert.Equal([3, 7], entries[2].Entry.Payload.Span.ToArray());
    }

    [Fact]
    public void A_compacted_range_is_not_sent() =>
        Assert.Equal(EntryRead.Gone, _codec.Encode(Range(1, 1, 9), Journal(1, 1), new ByteWriter()));

    /// <summary>Decoding must not throw (ZOOKEEPER-3769), or allocate by an unchecked count.</summary>
    [Fact]
    public void Truncated_and_flipped_bytes_never_throw()
    {
        var journal = Journal(1, 1, 2, 3);
        var chance = new Prng(5);
        foreach (var message in Messages())
        {
            var w = new ByteWriter();
            _codec.Encode(message, journal, w);
            var bytes = w.Written.ToArray();
            for (int cut = 0; cut < bytes.Length; cut++)
                Assert.Null(_codec.Decode(bytes.AsSpan(0, cut), _chunks, default));
            for (int i = 0; i < 300; i++)
            {
                var bad = (byte[])bytes.Clone();
                for (long flips = chance.Between(1, 4); flips > 0; flips--)
                    bad[chance.Below(bad.Length)] ^= (byte)(1 << (int)chance.Below(8));
                _codec.Decode(bad, _chunks, default);
            }
        }
    }

    [Fact]
    public void Random_bytes_throw_nothing()
    {
        var chance = new Prng(11);
        for (int i = 0; i < 20_000; i++)
        {
            var bytes = new byte[chance.Below(120)];
            for (int at = 0; at < bytes.Length; at++)
                bytes[at] = (byte)chance.Below(256);
            if (bytes.Length > 1)
                (bytes[0], bytes[1]) = (ZabCodec.Format, (byte)(i % 24)); // passes the format check
            _codec.Decode(bytes, _chunks, default);
        }
    }

    [Fact]
    public void Impossible_counts_and_corrupted_payloads_are_rejected()
    {
        var bytes = new ByteWriter();
        _codec.Encode(Range(1, 1, 4), Journal(1, 1, 2, 3), bytes);
        var bad = bytes.Written.ToArray();
        Assert.Equal(3, BitConverter.ToInt32(bad.AsSpan(66))); // two bytes, six numbers of the stream, the entry before
        BitConverter.TryWriteBytes(bad.AsSpan(66), int.MaxValue);
        Assert.Null(_codec.Decode(bad, _chunks, default));
        bad = bytes.Written.ToArray();
        bad[^1] ^= 1;
        Assert.Null(_codec.Decode(bad, _chunks, default));
    }
}
