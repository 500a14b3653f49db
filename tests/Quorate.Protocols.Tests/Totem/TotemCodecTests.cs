using Quorate.Protocols.Totem;

namespace Quorate.Protocols.Tests.Totem;

public class TotemCodecTests
{
    private readonly TotemCodec _codec = new();
    private readonly PayloadChunks _chunks = new();

    private static readonly RingId s_ring = new(new ReplicaId(1), 7, 9),
        s_old = new(new ReplicaId(2), 6, 8);
    private static readonly MemberSet s_some = MemberSet.Of(new ReplicaId(1)) | new ReplicaId(2) | new ReplicaId(70) | new ReplicaId(200);
    private static readonly ClusterConfiguration s_members = new([
        new ConfiguredMember(new ReplicaId(1), 8, true, "a:1"),
        new ConfiguredMember(new ReplicaId(2), 9, true, "b:1"),
    ]);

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

    private static Regular Ordered(RingId ring) =>
        new()
        {
            Ring = ring,
            Seq = 4,
            Origin = new ReplicaId(2),
            Content = RingContent.Entries,
            Safe = true,
            Entries =
            [
                new Entry(EntryKind.Command, Payload.Of([1, 2, 3])),
                new Entry(EntryKind.Configuration, Payload.Of(s_members.Encode())),
            ],
        };

    private static Supply Range(long prev, ulong prevTerm, long last) =>
        new()
        {
            Run = 5,
            Number = 3,
            Matches = true,
            Prev = prev,
            PrevTerm = prevTerm,
            Last = last,
            Decided = 2,
        };

    private static IEnumerable<ProtocolMessage> Messages()
    {
        yield return Ordered(s_ring);
        yield return new Regular
        {
            Ring = s_ring,
            Seq = 5,
            Origin = new ReplicaId(1),
            Content = RingContent.Old,
            Old = Ordered(s_old),
        };
        yield return new Regular
        {
            Ring = s_ring,
            Seq = 1,
            Origin = new ReplicaId(1),
            Content = RingContent.LogWord,
            Entries =
            [
                new Entry(
                    EntryKind.Command,
                    Payload.Of(
                        new LogReport(
                            new ReplicaId(1),
                            8,
                            new LogClaim(3, 4),
                            true,
                            new ConfigurationAt(2, s_members),
                            new LogClaim(1, 2),
                            [s_members]
                        ).Encode()
                    )
                ),
            ],
        };
        yield return new Token(
            s_ring,
            12,
            new TokenFields
            {
                Seq = 9,
                Aru = 7,
                AruHolder = new ReplicaId(2),
                Sent = 3,
                Waiting = 2,
                RestsAt = new ReplicaId(1),
                RestMicros = 20_000,
                Hurry = 2,
                InstallSeq = -1,
            },
            [8, 9],
            [4, 5, 6]
        );
        yield return new Token(
            s_ring,
            13,
            new TokenFields
            {
                Seq = 9,
                Aru = 9,
                Done = s_some,
                InstallSeq = 9,
                Complete = s_some,
            },
            [],
            [0]
        );
        yield return new Join
        {
            Run = 1,
            Number = 2,
            Heard = s_some,
            Mutual = s_some,
            Claim = new LogClaim(3, 4),
            RingNumber = 5,
            Proposed = s_some,
            Failed = MemberSet.Of(new ReplicaId(2)),
            Down = default,
            Voters = s_some,
            Quorate = true,
            Aside = true,
        };
        yield return new Probe
        {
            Run = 1,
            Number = 2,
            Heard = s_some,
            Mutual = default,
            Claim = new LogClaim(3, 4),
            Ring = s_ring,
            On = s_some,
            Decided = 6,
            Feeds = true,
        };
        yield return new CommitToken(
            s_ring,
            1,
            [
                new RingMemberInfo(new ReplicaId(1))
                {
                    Filled = true,
                    Directory = 8,
                    Run = 2,
                    Old = s_old,
                    Aru = 3,
                    High = 4,
                    Stable = 2,
                    Obliged = s_some,
                },
                new RingMemberInfo(new ReplicaId(2)),
            ]
        );
        yield return new Wanted(s_ring);
        yield return new Held(s_ring, 4, 3);
        yield return new Fetch
        {
            Run = 1,
            Number = 2,
            Ring = s_ring,
            Prev = 3,
            PrevTerm = 4,
            SnapshotFrom = 5,
        };
        yield return Range(1, 1, 4);
        yield return new Supply
        {
            Run = 5,
            Number = 3,
            Matches = false,
            Prev = 2,
            PrevTerm = 1,
            Last = 2,
            Decided = 0,
            SnapshotComes = true,
        };
        yield return new SupplySnapshot(new ConfigurationAt(2, s_members), new BodyHandle(new SnapshotIdentity(5, 4, 3), 0, 0));
    }

    /// <summary>Fails if a new message type is missing from the list above.</summary>
    [Fact]
    public void Every_message_type_has_a_sample()
    {
        var kinds = typeof(TotemMessage)
            .Assembly.GetTypes()
            .Where(t => !t.IsAbstract && (t.IsSubclassOf(typeof(TotemMessage)) || t == typeof(SupplySnapshot)));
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
            Assert.True(read is not null, $"{message.GetType().Name} does not survive a round trip");
            Assert.Equal(message.GetType(), read.GetType());
            var again = new ByteWriter();
            Assert.Equal(EntryRead.Here, _codec.Encode(read, journal, again));
            Assert.Equal(bytes.Written.ToArray(), again.Written.ToArray());
        }
    }

    [Fact]
    public void A_log_report_is_decoded_completely_or_rejected()
    {
        var word = new LogReport(
            new ReplicaId(1),
            8,
            new LogClaim(3, 4),
            false,
            new ConfigurationAt(2, s_members),
            new LogClaim(1, 2),
            [s_members]
        );
        byte[] bytes = word.Encode();
        Assert.Equal(bytes, LogReport.Decode(bytes)!.Encode());
        for (int cut = 0; cut < bytes.Length; cut++)
            Assert.Null(LogReport.Decode(bytes.AsSpan(0, cut)));
    }

    [Fact]
    public void Entries_carry_their_terms_kinds_and_bytes()
    {
        var bytes = new ByteWriter();
        Assert.Equal(EntryRead.Here, _codec.Encode(Range(1, 1, 4), Journal(1, 1, 2, 3), bytes));
        var entries = Assert.IsType<Supply>(_codec.Decode(bytes.Written, _chunks, default)).Entries.ToArray();
        Assert.Equal([1UL, 2UL, 3UL], entries.Select(e => e.Term));
        Assert.Equal([3, 7], entries[2].Entry.Payload.Span.ToArray());
    }

    [Fact]
    public void A_compacted_range_is_not_sent() =>
        Assert.Equal(EntryRead.Gone, _codec.Encode(Range(1, 1, 9), Journal(1, 1), new ByteWriter()));

    /// <summary>Decoding must not throw, or allocate by an unchecked count (totem.md §12, race 24).</summary>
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
            var bytes = new byte[chance.Below(160)];
            for (int at = 0; at < bytes.Length; at++)
                bytes[at] = (byte)chance.Below(256);
            if (bytes.Length > 1)
                (bytes[0], bytes[1]) = (TotemCodec.Format, (byte)(i % 12)); // passes the format check
            _codec.Decode(bytes, _chunks, default);
        }
    }

    [Fact]
    public void Impossible_counts_and_corrupted_payloads_are_rejected()
    {
        var bytes = new ByteWriter();
        _codec.Encode(Ordered(s_ring), Journal(), bytes);
        const int Count = 2 + 17 + 8 + 1 + 1; // format and kind, ring, seq, origin, content
        var bad = bytes.Written.ToArray();
        Assert.Equal(2, BitConverter.ToInt32(bad.AsSpan(Count)));
        BitConverter.TryWriteBytes(bad.AsSpan(Count), int.MaxValue);
        Assert.Null(_codec.Decode(bad, _chunks, default));
        bad = bytes.Written.ToArray();
        bad[^1] ^= 1;
        Assert.Null(_codec.Decode(bad, _chunks, default));
    }
}
