using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// Checks RepliesFollowChanges (watches.md §1) for replies that do not wait for follows. A client resumes its follows from the version of
/// the last ordinary reply, so it would skip the changes that such a reply has overtaken.
/// </summary>
public class ReplyOrderTests
{
    private const int Changes = 100;

    [Fact]
    public void A_large_reply_about_a_lock_does_not_claim_the_changes_that_it_overtakes()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { MaxAheadBytes = 2_000 }, recentBytes: 1024 * 1024);
        var (reader, writer) = (cluster.Connect(), cluster.Connect());
        long number = 0;
        while (++number <= 40)
            HoldPermit(writer, number);
        reader.Follow(1);
        reader.AwaitFollowing(1);
        reader.Send((ClientFrame)PacingFrame.Receipt, w => w.UInt64(0)); // turns pacing on; without further receipts, the link is full
        for (int i = 0; i < Changes; i++)
            writer.Changed(number++, "M", ("a", new string('x', 1_000)));
        Ask(reader, PrimitiveKind.Semaphore, (byte)WaitQueueOperation.Holders, _ => { });
        cluster.Network.Run(5);

        var frames = ReceivePaced(cluster, reader, Changes + 1);
        Assert.Equal(MemberFrame.Event, frames[^1].Kind);
        var reply = Assert.Single(frames, frame => frame.Kind != MemberFrame.Event);
        Assert.True(reply.Fields.Length > 32 * 1024);
        Assert.Equal(PacingFrame.UrgentReply, (PacingFrame)reply.Kind);
    }

    [Fact]
    public void A_read_that_waited_for_its_fence_names_no_version()
    {
        var client = new TypedCluster(gate: new AccessGate()).Connect();
        client.Join(1);
        long earlier = client.AwaitJoined(1).Token;
        client.Leave(2, joined: 1);
        client.Join(3);
        long later = client.AwaitJoined(3).Token;

        // The read finds no mark, because the command before it is not applied yet.
        client.Command(4, 0, PrimitiveKind.Map, "M", (byte)DataOperation.Mark, w => WriteFence(w, later));
        Ask(client, PrimitiveKind.Map, (byte)DataOperation.Get, w =>
        {
            WriteFence(w, earlier);
            w.Text("a");
        });
        var r = client.Await(MemberFrame.Reply).Read();
        Assert.Equal((2L, 0L, AnswerCode.Fenced), (r.Int64(), r.Int64(), (AnswerCode)r.Byte()));
    }

    private static void WriteFence(ByteWriter into, long token) =>
        new FenceMark
        {
            Kind = PrimitiveKind.Lock,
            Name = "L"u8,
            Token = token,
        }.Write(into);

    private static void HoldPermit(RawClient client, long number)
    {
        client.Command(number, number - 1, PrimitiveKind.Semaphore, "M", (byte)WaitQueueOperation.Join, w =>
        {
            w.Int32(1);
            w.Int32(100);
            w.Bool(false);
            w.Bool(false);
            w.Text(new string('x', 1_000));
        });
        client.AwaitJoined(number);
    }

    private static void Ask(RawClient client, PrimitiveKind kind, byte operation, Action<ByteWriter> arguments) =>
        client.Send(ClientFrame.Ask, w =>
        {
            w.Int64(2);
            w.Int64(0);
            w.Bool(false);
            w.Byte((byte)kind);
            w.Text("M");
            w.Byte(operation);
            arguments(w);
        });

    /// <summary>Answers probes and assembles pieces, until the specified number of other frames has arrived.</summary>
    private static List<ReceivedFrame> ReceivePaced(TypedCluster cluster, RawClient client, int count)
    {
        var frames = new List<ReceivedFrame>();
        var pieces = new ByteWriter();
        cluster.Network.Until(() =>
        {
            client.Received.ForEach(Receive);
            client.Received.Clear();
            return frames.Count >= count;
        });
        return frames;

        void Receive(ReceivedFrame received)
        {
            if ((PacingFrame)received.Kind == PacingFrame.Probe)
                client.Send((ClientFrame)PacingFrame.Receipt, w => w.Bytes(received.Fields));
            else if ((PacingFrame)received.Kind == PacingFrame.Piece)
                pieces.Bytes(received.Fields);
            else
                frames.Add(received);
            while (TypedFrames.Next(pieces.Written, out _) is { IsEmpty: false } frame)
            {
                frames.Add(new ReceivedFrame((MemberFrame)frame[0], frame[1..].ToArray()));
                pieces.Consume(sizeof(int) + frame.Length);
            }
        }
    }
}
