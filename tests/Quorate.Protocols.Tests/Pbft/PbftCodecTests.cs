using Quorate.Protocols.Pbft;
using Digest = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Tests that messages and records survive encoding, and that invalid bytes decode to null.</summary>
public class PbftCodecTests
{
    private static readonly PbftCodec s_codec = new();

    private static ReadOnlyMemory<byte> Signature => new byte[] { 1, 2, 3, 4, 5, 6, 7, 8 };

    private static Seal By(int member) => new(new Signer(new ReplicaId((byte)member), (ulong)member * 1000), Signature);

    private static Digest D => Digest.Of([1]);
    private static Envelope NewRequest => new(EnvelopeKind.Request, 7, Digest.Of([9, 9]), new byte[] { 9, 9 }, Signature);
    private static Batch Some => new(12, [NewRequest, NewRequest]);
    private static PreparedCertificate Prepared => new(new View(1, 3), 5, D, By(1), [By(2), By(3)]);

    private static StableCheckpoint Stable
    {
        get
        {
            var membership = Membership
                .Initial(new ClusterConfiguration([new ConfiguredMember(new ReplicaId(1), 1000, true, "a:1")]))
                .With(new Electorate(1, 16, ClusterConfiguration.None));
            return new StableCheckpoint(new StateAt(8, D, 4, D, membership.Digest), [By(1), By(2)], membership);
        }
    }

    private static Signed<ViewChange> Change => new(new ViewChange(new View(1, 4), Stable, [Prepared]), By(2));
    private static Signed<NewView> Opening =>
        new(new NewView(new View(1, 4), [Change], [new Signed<PrePrepare>(new PrePrepare(new View(1, 4), 9, D), By(1))]), By(1));

    internal static IEnumerable<ProtocolMessage> Messages =>
        [
            new Assignment(new Signed<PrePrepare>(new PrePrepare(new View(0, 2), 9, Some.Digest), By(3)), Some),
            new Assignment(new Signed<PrePrepare>(new PrePrepare(new View(0, 2), 9, default), By(3)), Batch.Null),
            new Signed<Prepare>(new Prepare(new View(0, 2), 9, D), By(1)),
            new Signed<Commit>(new Commit(new View(0, 2), 9, D), By(1)),
            new Signed<Checkpoint>(new Checkpoint(Stable.State), By(4)),
            Change,
            Opening,
            Stable,
            new Request([NewRequest, new Envelope(EnvelopeKind.Read, 3, D, default)]),
            new Status
            {
                View = new View(0, 2),
                Active = true,
                Complains = false,
                OpenedUpTo = 3,
                Stable = 4,
                Decided = 6,
                First = 1,
                Snapshot = 4,
                LowSpace = true,
                Round = 99,
                Echo = 98,
                EchoTo = 5,
                ViewChanges = 3,
                Slots = [new SlotHeld(true, 3, 1), default],
            },
            new GetBody(4, D),
            new Body(4, Some),
            new GetDecisions(7),
            new GetStateList(),
            new StateList(8, [D, default]),
            new GetStatePart(8, 2),
            new ClientRequest(NewRequest, true),
            new Reply(4, D, new byte[] { 5 }),
            new Reply(4, D, null, 5, 6),
            new ClientRead(5, -1, new byte[] { 1, 2 }),
        ];

    private static byte[] Encode(ProtocolMessage message, IEntrySource? entries = null)
    {
        var w = new ByteWriter();
        Assert.Equal(EntryRead.Here, s_codec.Encode(message, entries ?? new JournalImage(), w));
        return w.Written.ToArray();
    }

    [Fact]
    public void Every_message_survives_a_round_trip()
    {
        foreach (var message in Messages)
        {
            byte[] bytes = Encode(message);
            var back = s_codec.Decode(bytes, new PayloadChunks(), default);
            Assert.True(back is not null && back.GetType() == message.GetType(), message.GetType().Name);
            Assert.Equal(bytes, Encode(back));
        }
    }

    [Fact]
    public void Decisions_are_copied_from_the_log_and_prove_themselves()
    {
        var log = new JournalImage();
        var entry = new Decision(Some, new CommitCertificate(new View(0, 1), 1, Some.Digest, [By(1), By(2), By(3)])).ToEntry();
        var outbox = new Outbox();
        outbox.PersistAppend(1, 1, [entry]);
        log.Apply(new JournalRecord(outbox.Actions[0], [entry]));
        var back = Assert.IsType<Decisions>(s_codec.Decode(Encode(new Decisions(1, 1), log), new PayloadChunks(), default));
        Assert.Equal(Some.Digest, Assert.Single(back.Entries).Batch.Digest);
        Assert.Equal(3, back.Entries[0].Certificate.Seals.Length);
    }

    internal static IEnumerable<PbftRecord> Records =>
        [
            new StableRecord([.. Stable.Membership.Electorates], Stable, null, [Stable]),
            new StableRecord([.. Stable.Membership.Electorates], null, null, []),
            new AssignedRecord(new Signed<PrePrepare>(new PrePrepare(new View(0, 2), 9, Some.Digest), By(3)), Some),
            new PreparedRecord(Prepared, null),
            new PreparedRecord(Prepared, Some),
            new PreparedRecord(Prepared, Batch.Null),
            new OpenedRecord(Opening),
            new ReachedRecord(Stable.State),
        ];

    [Fact]
    public void Every_record_survives_a_round_trip()
    {
        foreach (var record in Records)
        {
            var payload = record.ToPayload();
            var back = PbftRecord.Read(payload);
            Assert.True(back is not null && back.GetType() == record.GetType(), record.GetType().Name);
            Assert.Equal(payload.Span.ToArray(), back.ToPayload().Span.ToArray());
        }
    }

    /// <summary>Decodes random bytes and corrupted or truncated messages. Decoding must not throw or allocate much memory.</summary>
    [Fact]
    public void Garbage_decodes_to_nothing()
    {
        var chance = new Prng(5);
        byte[][] seeds = [.. Messages.Select(m => Encode(m)), .. Records.Select(r => r.ToPayload().Span.ToArray())];
        for (int i = 0; i < (int)Amounts.Of(15_000, 60_000); i++)
        {
            byte[] bytes;
            if (i % 3 == 0)
            {
                bytes = new byte[chance.Below(80)];
                for (int b = 0; b < bytes.Length; b++)
                    bytes[b] = (byte)chance.Next();
                if (bytes.Length > 1)
                    (bytes[0], bytes[1]) = (PbftCodec.Format, (byte)chance.Below(21));
            }
            else
            {
                bytes = [.. seeds[(int)chance.Below(seeds.Length)]];
                for (int flips = (int)chance.Between(1, 4); flips > 0; flips--)
                    bytes[(int)chance.Below(bytes.Length)] = (byte)chance.Next();
                if (chance.Chance(0.3))
                    bytes = bytes[..(int)chance.Below(bytes.Length)];
            }
            long before = GC.GetAllocatedBytesForCurrentThread();
            s_codec.Decode(bytes, new PayloadChunks(), default);
            PbftRecord.Read(Payload.Of(bytes));
            Decision.Read(bytes);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 300_000);
        }
    }

    /// <summary>
    /// The digest covers neither view, slot nor signatures, because one request may have two valid signatures (pbft.md §5 N3, §10).
    /// </summary>
    [Fact]
    public void The_digest_of_a_batch_depends_only_on_its_content()
    {
        var other = new Envelope(NewRequest.Kind, NewRequest.Origin, NewRequest.Digest, NewRequest.Body, new byte[] { 8 });
        Assert.Equal(new Batch(1, [NewRequest]).Digest, new Batch(1, [other]).Digest);
        Assert.NotEqual(new Batch(1, [NewRequest]).Digest, new Batch(2, [NewRequest]).Digest);
    }

    /// <summary>A signed statement cannot be presented as another kind of statement, or in another group (pbft.md §10).</summary>
    [Fact]
    public void A_signature_is_valid_for_one_statement_in_one_group()
    {
        var (view, a, b) = (new View(0, 1), Digest.Of([1]), Digest.Of([2]));
        Assert.NotEqual(new Prepare(view, 1, D).SignedDigest(a), new Commit(view, 1, D).SignedDigest(a));
        Assert.NotEqual(new Prepare(view, 1, D).SignedDigest(a), new Prepare(view, 1, D).SignedDigest(b));
    }
}
