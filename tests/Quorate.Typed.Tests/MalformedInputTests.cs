using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Checks that malformed bytes close only their own connection, and that the log says what was received.</summary>
public class MalformedInputTests
{
    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "it does not speak Quorate's protocol: it sent 'GET / HTTP/1.1'")]
    [InlineData("\u0001\0\0\0\u0002", "its request cannot be decoded: 1 bytes of kind 2")]
    [InlineData("\u0001\0\0\0\u0001", "its request cannot be decoded: 1 bytes of kind 1")]
    [InlineData("\0\0\0\0\0", "it does not speak Quorate's protocol: it sent bytes 0000000000")]
    public void An_invalid_Hello_closes_the_connection(string sent, string line)
    {
        var cluster = new TypedCluster();
        var client = cluster.Dial(cluster[1]);
        client.Send(TypedFrames.Magic);
        client.Send(System.Text.Encoding.ASCII.GetBytes(sent));
        cluster.Network.Until(() => client.Ended is not null);
        cluster.Network.Until(() => cluster[1].DisconnectLines.Any());
        Assert.Contains(line, Assert.Single(cluster[1].DisconnectLines), StringComparison.Ordinal);
    }

    [Fact]
    public void Random_bytes_get_an_answer_or_close_the_connection_cleanly()
    {
        var cluster = new TypedCluster();
        var wellBehaved = cluster.Connect();
        var random = new Prng(7);
        int ended = 0,
            answered = 0;
        for (int i = 1; i <= 400; i++)
        {
            var client = cluster.Connect();
            int most = 1 + (int)random.Below(4);
            for (int frames = 0; frames < most && client.Ended is null; frames++)
            {
                var kind = (ClientFrame)random.Below(9);
                int length = random.Below(2) == 0 ? 0 : (int)random.Below(60);
                client.Send(kind, w =>
                {
                    w.Int64(frames + 1); // a valid number or id, so that some frames are decoded further
                    for (int b = 0; b < length; b++)
                        w.Byte((byte)(random.Below(3) == 0 ? random.Below(256) : random.Below(4)));
                });
                cluster.Network.Run(3);
            }
            if (client.Ended is not null)
                ended++;
            else
            {
                client.Break();
                answered++;
            }
            wellBehaved.Ping(i);
            wellBehaved.Await(MemberFrame.Pong, i);
        }
        Assert.True(ended > 100, $"{ended} connections were closed");
        Assert.True(answered > 5, $"{answered} connections stayed open");
        wellBehaved.Join(1);
        Assert.True(wellBehaved.AwaitJoined(1).Token > 0);
    }

    [Fact]
    public void A_command_number_that_does_not_grow_closes_the_connection()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        client.Join(5, "A");
        client.AwaitJoined(5);
        client.Join(5, "B");
        Assert.StartsWith("its request cannot be decoded", client.Await(MemberFrame.Closing).Read().Text(), StringComparison.Ordinal);
    }
}
