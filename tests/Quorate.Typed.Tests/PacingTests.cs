using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests the member's side of pacing with clients that never answer a probe (links.md §4).</summary>
public class PacingTests
{
    private const int Mebibyte = 1024 * 1024;

    [Fact]
    public void A_pong_and_a_grant_overtake_the_large_change_of_a_watch()
    {
        var cluster = new TypedCluster();
        var (client, other) = (Connect(cluster), cluster.Connect());
        other.Changed(1, "M", ("k", new string('x', 200_000)));
        other.Join(2);
        other.AwaitJoined(2);
        client.Join(1);
        client.Watch(1, client.AwaitJoined(1).Key);
        Assert.Equal(0, client.AwaitToken(1));

        client.Send(ClientFrame.Watch, static w =>
        {
            w.Int64(2);
            w.Int64(0);
            w.Byte((byte)PrimitiveKind.Map);
            w.Text("M");
            w.Text("k");
        });
        client.Ping(1);
        client.Await(MemberFrame.Pong);
        other.Leave(3, joined: 2);

        Assert.InRange(client.AwaitToken(1), 1, long.MaxValue);
        Assert.InRange(client.Received.Sum(static frame => frame.Fields.Length), 1_000, 100_000);
    }

    [Fact]
    public void Pieces_that_are_never_submitted_cannot_fill_the_memory()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { Memory = new(MemoryLimits.Max, MemoryLimits.MinClients) });
        var clients = Enumerable.Range(0, 17).Select(_ => Connect(cluster)).ToList();
        byte[] part = new byte[Mebibyte - 1024];
        BitConverter.TryWriteBytes(part, 2 * Mebibyte);
        foreach (var client in clients)
        {
            SendPiece(client, part);
            cluster.Network.Run(5);
        }
        Assert.Same(clients[^1], Assert.Single(clients, static c => c.Ended is not null));
        Assert.Contains(cluster[1].DisconnectLines, static line => line.Contains(ClientMemory.InputFull, StringComparison.Ordinal));
        foreach (var client in clients)
            client.Break();
        cluster.Network.Until(() => cluster[1].ZooKeeper.Shares.Memory.Input == 0);
    }

    [Fact]
    public void Buffers_are_kept_within_a_limit_and_until_the_next_ping()
    {
        var cluster = new TypedCluster();
        var spare = cluster[1].ZooKeeper.Shares.PieceBuffers;
        var clients = Enumerable.Range(0, 10).Select(_ => Connect(cluster)).ToList();
        foreach (var client in clients)
        {
            SendPiece(client, [.. BitConverter.GetBytes(2 * Mebibyte), .. new byte[Mebibyte]]);
            client.Send((ClientFrame)PacingFrame.Submit, static w => w.Bytes(new byte[2 * sizeof(long)])); // discards the piece
            client.Ask(1);
            client.Await((MemberFrame)PacingFrame.UrgentReply);
        }
        Assert.InRange(spare.Bytes, SpareBuffers.MaxBytes - Mebibyte, SpareBuffers.MaxBytes);
        clients[0].Break();
        foreach (var client in clients.Skip(1))
            client.Ping(1);
        cluster.Network.Until(() => spare.Bytes == 0);
    }

    [Theory]
    [InlineData(TypedFrames.MaxBytes + 1, 100), InlineData(100, 101)]
    public void Pieces_beyond_one_valid_request_close_the_connection(int announced, int sent)
    {
        var cluster = new TypedCluster();
        var client = Connect(cluster);
        SendPiece(client, [.. BitConverter.GetBytes(announced), (byte)ClientFrame.Command, .. new byte[sent - 1]]);
        Assert.StartsWith(ClosingReasons.Undecodable, client.Await(MemberFrame.Closing).Read().Text(), StringComparison.Ordinal);
    }

    private static RawClient Connect(TypedCluster cluster)
    {
        var client = cluster.Connect();
        client.Send((ClientFrame)PacingFrame.Receipt, static w => w.UInt64(0));
        return client;
    }

    private static void SendPiece(RawClient client, byte[] bytes) => client.Send((ClientFrame)PacingFrame.Piece, w => w.Bytes(bytes));
}
