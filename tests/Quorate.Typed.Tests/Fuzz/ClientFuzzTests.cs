using Quorate.Wire;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>
/// Checks that whatever a client sends, the member does not fail, stays within its limits, and keeps no watch after the client leaves.
/// </summary>
[Trait("Tier", "Slow")]
public class ClientFuzzTests
{
    /// <summary>
    /// The argument layouts of operations, in the notation of <see cref="Fields.Write"/>. A leading 0 is an absent fence.
    /// </summary>
    private static readonly string[] s_layouts =
    [
        "",
        "l",
        "ll",
        "t",
        "lb",
        "iibbt",
        "11bbt",
        "01bblttlb",
        "01bblttlb",
        "btl1bblttlb",
        "btl",
        "0",
        "0t",
        "0tt",
        "0ttbbi",
        "0blt",
        "0ll",
        "1btbt",
        "lli1i",
        "0lll",
        "0b",
        "0l",
        "0i",
        "0it",
        "0blil",
        "0lt",
        "ttiitb",
        "tb",
        "lli",
        "tl",
        "tll",
        "litttb",
        "lbbi",
        "lit",
        "lbt",
    ];

    public static TheoryData<ulong> Seeds => Amounts.Full ? [1, 2, 3] : [1];

    [Theory, MemberData(nameof(Seeds))]
    public void Random_typed_frames_do_not_harm_the_member(ulong seed)
    {
        var (cluster, fields) = (new FuzzCluster(1), new Fields(seed));
        var rows = OperationTable
            .All.Where(static row => row.Path is RequestPath.Command or RequestPath.Ask or RequestPath.Watch)
            .ToArray();
        var client = cluster.ConnectTyped();
        int closed = 0,
            answered = 0;
        for (int number = 1; number <= 12_000; number++)
        {
            var row = rows[fields.Below(rows.Length)];
            int before = client.Frames;
            SendTyped(client, fields, row, number);
            FuzzCluster.Bounded($"seed {seed}, frame {number} ({row.Name})", () => cluster.Network.Run(4));
            if (!client.IsClosed)
                answered += Math.Min(1, client.Frames - before);
            else
                (client, closed) = (cluster.ConnectTyped(), closed + 1);
        }
        Assert.True(closed > 100 && answered > 6_000, $"{closed} closed, {answered} answered");
        client.Connection.Abort();
        cluster.Network.Run(6_000); // the sessions end, with all that they own
        Assert.Equal(0, cluster.Members[0].ClientMemory.Watches);
        Assert.False(cluster.ConnectTyped().IsClosed);
    }

    private static void SendTyped(FuzzClient client, Fields fields, Operation row, long number)
    {
        var frame = fields.OneIn(50)
            ? (ClientFrame)fields.Below(12)
            : row.Path switch
            {
                RequestPath.Command => ClientFrame.Command,
                RequestPath.Ask => ClientFrame.Ask,
                _ => fields.OneIn(3) ? ClientFrame.Unwatch
                : fields.OneIn(2) ? ClientFrame.Watch
                : ClientFrame.Follow,
            };
        client.Send((byte)frame, w =>
        {
            w.Int64(frame == ClientFrame.Command ? number : number % 16);
            if (frame == ClientFrame.Unwatch)
                return;
            w.Int64(
                fields.OneIn(50) ? fields.Number()
                : frame == ClientFrame.Command ? number - 1
                : 0
            );
            fields.Write(
                w,
                frame switch
                {
                    ClientFrame.Ask => "0",
                    ClientFrame.Follow => "l",
                    _ => "",
                }
            );
            w.Byte((byte)row.Kind);
            if (row.Kind == PrimitiveKind.Transaction)
                w.Sized(TransactionLog.Key);
            else
                fields.Text(w, isPlain: true);
            if (frame is ClientFrame.Command or ClientFrame.Ask)
                w.Byte(row.Code);
            fields.Write(
                w,
                frame switch
                {
                    ClientFrame.Watch => "t",
                    ClientFrame.Follow => "tt",
                    _ => fields.OneIn(5) ? fields.AnyLayout() : s_layouts[fields.Below(s_layouts.Length)],
                }
            );
        });
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Random_gossip_frames_do_not_harm_the_member(ulong seed)
    {
        string[] layouts = ["", "ttt", "", "tb0000", "b1ll", "l", "i", "li", "tbi"]; // by the kind of frame
        var (cluster, fields) = (new FuzzCluster(1), new Fields(seed));
        cluster.AwaitGroups();
        var client = cluster.ConnectGossip();
        int closed = 0,
            answered = 0;
        for (int number = 1; number <= 5_000; number++)
        {
            int kind = fields.OneIn(20) ? fields.Below(layouts.Length) : 2 + fields.Below(6),
                before = client.Frames;
            client.Send((byte)kind, w =>
            {
                fields.Write(w, "lb");
                fields.Text(w, isPlain: true);
                fields.Write(w, "t" + (fields.OneIn(10) ? fields.AnyLayout() : layouts[kind]));
            });
            FuzzCluster.Bounded($"seed {seed}, frame {number} of kind {kind}", () => cluster.Network.Run(3));
            if (!client.IsClosed)
                answered += Math.Min(1, client.Frames - before);
            else
                (client, closed) = (cluster.ConnectGossip(), closed + 1);
        }
        Assert.True(closed > 50 && answered > 2_500, $"{closed} closed, {answered} answered");
        client.Connection.Abort();
        cluster.Network.Run(10);
        Assert.Equal(0, cluster.Members[0].ClientMemory.Watches);
    }

    [Fact]
    public void Random_first_frames_of_any_kind_of_connection_do_not_harm_the_member()
    {
        var (cluster, fields) = (new FuzzCluster(1), new Fields(1));
        cluster.AwaitGroups();
        byte[][] prefixes =
        [
            [.. TypedFrames.Magic],
            [.. GossipWire.Magic],
            [.. TypedFrames.PartitionMagic],
        ];
        for (int number = 0; number < 1_500; number++)
        {
            var client = cluster.Dial(1, prefixes[number % 3]);
            if (number % 3 == 2)
                fields.Write(client.Connection.Output, "i");
            client.Send((byte)fields.Below(12), w => fields.Write(w, fields.OneIn(2) ? "10lllilt" : "l" + fields.AnyLayout()));
            FuzzCluster.Bounded($"connection {number}", () => cluster.Network.Run(4));
            client.Connection.Abort();
        }
        Assert.False(cluster.ConnectTyped().IsClosed);
    }

    [Fact]
    public void Random_channel_frames_do_not_harm_the_member()
    {
        var (cluster, fields) = (new FuzzCluster(1, settings: new() { WindowBytes = 64 }), new Fields(1));
        cluster.AwaitGroups();
        var (client, closed, opened) = (cluster.Dial(1, TypedFrames.MultiplexMagic), 0, 0);
        for (int number = 0; number < 2_000; number++)
        {
            var kind = (ChannelFrame)(
                fields.OneIn(40) ? fields.Below(6)
                : opened == 0 || fields.OneIn(3) ? 1
                : fields.OneIn(5) ? 4
                : 2
            );
            var (w, body) = (client.Connection.Output, new ByteWriter());
            if (kind == ChannelFrame.Open)
                body.Bytes(fields.OneIn(2) ? TypedFrames.Magic : [.. TypedFrames.PartitionMagic, 1, 0, 0, 0]);
            if (kind == ChannelFrame.Data)
                fields.Write(body, fields.OneIn(2) ? "ib" : fields.AnyLayout());
            w.Byte((byte)kind);
            w.Int32(
                fields.OneIn(60) ? (int)fields.Number()
                : kind == ChannelFrame.Open ? ++opened
                : 1 + fields.Below(Math.Max(1, opened))
            );
            w.Int32(fields.OneIn(60) ? (int)fields.Number() : body.Length);
            w.Bytes(body.Written);
            client.Connection.Flush();
            FuzzCluster.Bounded($"frame {number} of kind {kind}", () => cluster.Network.Run(3));
            if (client.IsClosed)
                (client, closed, opened) = (cluster.Dial(1, TypedFrames.MultiplexMagic), closed + 1, 0);
        }
        Assert.InRange(closed, 30, 1_000);
        client.Connection.Abort();
        cluster.Network.Run(3);
        Assert.Equal((0, 0), (cluster.Members[0].ClientMemory.Connections, cluster.Members[0].ClientMemory.Input));
        Assert.False(cluster.ConnectTyped().IsClosed);
    }

    [Fact]
    public void Long_labels_of_a_client_are_truncated_without_stalling_the_member()
    {
        var cluster = new FuzzCluster(1);
        var client = cluster.ConnectTyped();
        client.Send((byte)ClientFrame.Ask, static w =>
        {
            w.Bytes(new byte[8 + 8 + 1]);
            w.Byte((byte)PeerRecord.Kind);
            w.Text("peers");
            w.Byte((byte)PeerOperation.Say);
            w.UInt64(1 << 20);
            w.UInt32(1);
            for (int i = 0; i < 3; i++)
                w.Text(new string('é', 200_000));
            w.Byte(0);
        });
        FuzzCluster.Bounded("long labels", () => cluster.Network.Until(() => client.Frames == 2));
        Assert.False(client.IsClosed);
    }
}
