using Quorate.Runtime;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>
/// Damages copies of real frames between members. Frames of the consensus protocols are only decoded, because a well-formed false message
/// may legitimately stop a replica that trusts its peers. A running member handles all other frames.
/// </summary>
[Trait("Tier", "Slow")]
public class PeerFuzzTests
{
    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab"), InlineData("totem")]
    public void Decoding_damaged_protocol_frames_is_bounded(string protocol)
    {
        var (cluster, fields, chunks) = (new FuzzCluster(3, protocol), new Fields(1), new PayloadChunks());
        for (int member = 1; member <= 3; member++)
            cluster.ConnectTyped(member);
        var samples = Samples(cluster, static kind => kind == FrameKind.Protocol);
        var codec = GroupProtocol.Find(protocol, new AgreementOptions())!.MakeCodec();
        int decoded = 0;
        for (int round = 0; round < 200; round++)
        {
            FuzzCluster.Bounded($"round {round}", () =>
            {
                for (int i = 0; i < 100; i++)
                    if (codec.Decode(fields.Damage(Draw(samples, fields).Body), chunks, default) is not null)
                        decoded++;
            });
        }
        Assert.InRange(decoded, 100, 19_900);
    }

    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Other_damaged_peer_frames_do_not_harm_the_member(ulong seed)
    {
        var (cluster, fields) = (new FuzzCluster(3), new Fields(seed));
        cluster.AwaitGroups();
        MakeTraffic(cluster);
        var samples = Samples(cluster, static kind => kind is >= FrameKind.Facts and not FrameKind.Partition);
        Assert.Superset(
            new HashSet<FrameKind> { FrameKind.Facts, FrameKind.Load, FrameKind.Peers, FrameKind.Convergent, FrameKind.Messages },
            samples.Select(static group => group[0].Kind).ToHashSet()
        );
        var (sender, target) = (cluster.Members[1].Member, cluster.Members[0].Member);
        var from = new Sender(sender.Options.Self, sender.Store.Identity.Directory);
        int refused = 0;
        for (int number = 0; number < 10_000; number++)
        {
            var (kind, body) = Draw(samples, fields);
            if (fields.OneIn(10))
                kind = FrameKind.Reports + (byte)fields.Below(10); // also kinds of which there is no sample
            byte[] damaged = fields.Damage(body);
            FuzzCluster.Bounded($"seed {seed}, frame {number} of kind {kind}", () =>
            {
                if (!target.OnFrame(from, kind, damaged))
                    refused++;
                cluster.Network.Run(1);
            });
        }
        Assert.InRange(refused, 500, 9_500);
    }

    [Fact]
    public void A_frame_of_facts_with_very_many_entries_costs_linear_work()
    {
        var cluster = new FuzzCluster(3);
        var body = new ByteWriter();
        for (int i = 0; i < 50_000; i++)
        {
            body.Byte(8); // a closed partition
            body.Sized(BitConverter.GetBytes(i));
        }
        var facts = cluster.Members[0].Member.Facts;
        FuzzCluster.Bounded("facts", () => Assert.True(facts.OnFrame(new Sender(new ReplicaId(2)), body.Written)));
    }

    /// <summary>Makes the members exchange their load, a gossip write, a subscription and a message.</summary>
    private static void MakeTraffic(FuzzCluster cluster)
    {
        cluster.Members[1].Member.Measured(new(1, 2, 3, "m2:8080"));
        cluster
            .ConnectGossip(2)
            .Send((byte)GossipFrame.Write, static w =>
            {
                w.Int64(1);
                w.Byte((byte)PrimitiveKind.Map);
                foreach (string text in (string[])["name", "key", "value"])
                    w.Text(text);
                w.Bytes(new byte[1 + 4]);
            });
        Message(1, MessageOperation.Take, [1, 0, 0, 0, 0, 0, 0, 0, (byte)TopicRole.Subscriber, 1, 1, 0, 0, 0]);
        Message(2, MessageOperation.Publish, [1, 2, 3]);
        Message(2, MessageOperation.Send, new byte[12]);
        cluster.Network.Run(3_000);

        void Message(int member, MessageOperation operation, byte[] rest)
        {
            cluster
                .ConnectTyped(member)
                .Send((byte)ClientFrame.Ask, w =>
                {
                    w.Int64(1);
                    w.Bytes(new byte[8 + 1]);
                    w.Byte((byte)MessageLimits.Kind);
                    w.Text("topic");
                    w.Byte((byte)operation);
                    w.Bytes(rest);
                });
            cluster.Network.Run(50);
        }
    }

    /// <summary>Groups the received frames by kind and first byte, so that rare messages are drawn as often as heartbeats.</summary>
    private static (FrameKind Kind, byte[] Body)[][] Samples(FuzzCluster cluster, Func<FrameKind, bool> isWanted) =>
        [
            .. cluster
                .Members.SelectMany(static m => m.Received)
                .Where(frame => isWanted(frame.Kind) && frame.Body.Length > 0)
                .GroupBy(static frame => (frame.Kind, frame.Body[0]))
                .Select(static group => group.ToArray()),
        ];

    private static (FrameKind Kind, byte[] Body) Draw((FrameKind Kind, byte[] Body)[][] samples, Fields fields)
    {
        var group = samples[fields.Below(samples.Length)];
        return group[fields.Below(group.Length)];
    }
}
