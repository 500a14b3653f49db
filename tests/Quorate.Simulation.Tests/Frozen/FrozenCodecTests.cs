using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Frozen.V010;
using Quorate.Simulation.Tests.Core;

namespace Quorate.Simulation.Tests.Frozen;

/// <summary>Compares the current Raft messages with those of v0.1.0.</summary>
public class FrozenCodecTests
{
    private sealed class OneEntry : IEntrySource
    {
        private static readonly byte[] s_bytes = "what was written"u8.ToArray();

        public EntryRead Read(long index, out EntryView entry)
        {
            entry = new EntryView
            {
                Index = index,
                Term = index > 8 ? 4ul : 3ul,
                Kind = EntryKind.Command,
                Checksum = Crc32C.Of(s_bytes),
                Payload = s_bytes,
            };
            return EntryRead.Here;
        }
    }

    public static TheoryData<object> Messages =>
        new(
            new PreVote(5, 9, 4),
            new PreVoteReply(5, true),
            new RequestVote(5, 9, 4, true),
            new VoteReply(5, false),
            new Append
            {
                Term = 5,
                PrevIndex = 7,
                PrevTerm = 3,
                Last = 10,
                Commit = 7,
                Round = 12,
                ProvenMicros = 345,
                ProvenRun = 6,
            },
            new AppendReply
            {
                Term = 5,
                Ok = false,
                Match = 6,
                RejectedPrev = 7,
                HintIndex = 5,
                HintTerm = 3,
                Round = 12,
                Run = 6,
                SentMicros = 99,
            },
            new InstallReply(5, 8, 6, 99, true),
            new TimeoutNow(5),
            new ReadIndex(6, 17),
            new ReadIndexReply(6, 17, 9, true),
            new LossQuestion(5, 6, [new DamagedEntry(3, 4), new DamagedEntry(4, 9)]),
            new LossAnswer(5, 5, 6, [new DamagedEntry(3, 4)], [LossEvidence.Had])
        );

    [Theory, MemberData(nameof(Messages))]
    public void The_current_codec_and_the_v010_codec_write_the_same_bytes_and_read_each_other(object message)
    {
        var (today, frozen) = (new ByteWriter(256), new ByteWriter(256));
        Assert.Equal(EntryRead.Here, new RaftCodec().Encode((ProtocolMessage)message, new OneEntry(), today));
        Assert.Equal(EntryRead.Here, new FrozenRaftCodec().Encode((ProtocolMessage)message, new OneEntry(), frozen));
        Assert.Equal(frozen.Written.ToArray(), today.Written.ToArray());
        foreach (var codec in (IProtocolCodec[])[new RaftCodec(), new FrozenRaftCodec()])
        {
            var read = codec.Decode(today.Written, new PayloadChunks(), default);
            Assert.Equal(((ProtocolMessage)message).GetType(), read?.GetType());
            var again = new ByteWriter(256);
            new RaftCodec().Encode(read!, new OneEntry(), again);
            Assert.Equal(today.Written.ToArray(), again.Written.ToArray());
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public void The_seeds_upgrade_v010_members_that_run_beside_current_ones()
    {
        var tally = new FaultTally();
        for (ulong seed = 1; seed <= 40 && (Amounts.Full || tally[FaultKind.Upgrade] < 5); seed++)
            tally.Add(SimRun.Run(seed, CoreSimulationTests.Options).FaultsByKind);
        Assert.True(tally[FaultKind.Upgrade] >= 5, $"{tally[FaultKind.Upgrade]} upgrades in 40 runs: the seeds exercise too little");
    }
}
