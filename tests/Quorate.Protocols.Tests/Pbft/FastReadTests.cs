using Quorate.Protocols.Pbft;
using Digest = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Tests reads that bypass ordering (pbft.md §7.5) at a joining member, which no transcript covers.</summary>
public class FastReadTests
{
    private const long Boundary = 12;

    /// <summary>
    /// Prevents this race: (1) The checkpoint after which a new member votes is durable, but the record of its first view is not. (2) The
    /// other members decide something, and the new member learns of it and answers a read. (3) It loses power, finds no record of having
    /// participated, and answers from the older state on its disk.
    /// </summary>
    [Fact]
    public void A_joining_member_answers_no_read_before_its_participation_is_durable()
    {
        var four = new ClusterConfiguration(
            Enumerable.Range(1, 4).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, ""))
        );
        var membership = new Membership([
            new Electorate(0, 0, four),
            new Electorate(1, Boundary, four.With(new ConfiguredMember(new ReplicaId(5), 5, true, ""))),
        ]);
        var core = new PbftCore(
            new PbftOptions
            {
                CheckpointEvery = 4,
                Window = 8,
                FastReads = true,
            }
        );
        var outbox = new Outbox();
        var invitation = new StableRecord(membership.Electorates, null, null, []).ToPayload();
        core.Start(
            new Instant(1, 1),
            new Recovered
            {
                Self = new ReplicaId(5),
                Directory = 5,
                Run = 1,
                Records = [invitation],
            },
            outbox
        );
        var seals = membership.Electorates[0].Voters[..3].Select(v => new Seal(v, new byte[64])).ToArray();
        core.Receive(
            new Instant(2, 1),
            new Sender(new ReplicaId(1), 1),
            new StableCheckpoint(new StateAt(Boundary, Digest.Of([1]), 0, default, membership.Digest), seals, membership),
            outbox
        );
        var stable = outbox.LastTicket;
        core.Durable(new Instant(3, 1), stable, outbox);
        Assert.Equal(1U, core.State.Electorate.Number);
        Assert.Null(core.ReadsIn(membership, Boundary + 1));
        Assert.Null(core.AnswersIn(membership, Boundary + 1));
        core.Durable(new Instant(4, 1), outbox.LastTicket, outbox);
        Assert.Equal(1U, core.ReadsIn(membership, Boundary + 1));
    }
}
