using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Bytes that no client of ours sends end one connection, with a line that says what came, and nothing else.</summary>
public class GarbageTests
{
    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "it does not speak Quorate's protocol: it sent 'GET / HTTP/1.1'")]
    [InlineData("\u0001\0\0\0\u0002", "its request cannot be decoded: 1 bytes of kind 2")]
    [InlineData("\u0001\0\0\0\u0001", "its request cannot be decoded: 1 bytes of kind 1")]
    [InlineData("\0\0\0\0\0", "it does not speak Quorate's protocol: it sent bytes 0000000000")]
    public void What_is_no_greeting_ends_the_connection(string sent, string line)
    {
        var stage = new TypedStage();
        var client = stage.Dial(stage[1]);
        client.Send(TypedFrames.Magic);
        client.Send(System.Text.Encoding.ASCII.GetBytes(sent));
        stage.Network.Until(() => client.Ended is not null);
        stage.Network.Until(() => stage[1].Closings.Any());
        Assert.Contains(line, Assert.Single(stage[1].Closings), StringComparison.Ordinal);
    }

    [Fact]
    public void Any_bytes_end_in_an_answer_or_in_a_clean_end()
    {
        var stage = new TypedStage();
        var honest = stage.Connect();
        var chance = new Prng(7);
        int ended = 0,
            answered = 0;
        for (int i = 1; i <= 400; i++)
        {
            var client = stage.Connect();
            int most = 1 + (int)chance.Below(4);
            for (int frames = 0; frames < most && client.Ended is null; frames++)
            {
                var kind = (ClientFrame)chance.Below(9);
                int length = chance.Below(2) == 0 ? 0 : (int)chance.Below(60);
                client.Send(kind, w =>
                {
                    w.Int64(frames + 1); // a number or an id, so that some get farther
                    for (int b = 0; b < length; b++)
                        w.Byte((byte)(chance.Below(3) == 0 ? chance.Below(256) : chance.Below(4)));
                });
                stage.Network.Run(3);
            }
            if (client.Ended is not null)
                ended++;
            else
            {
                client.Break();
                answered++;
            }
            honest.Ping(i);
            honest.Await(MemberFrame.Pong, i);
        }
        Assert.True(ended > 100, $"{ended} ended");
        Assert.True(answered > 5, $"{answered} lived on");
        honest.Join(1);
        Assert.True(honest.AwaitJoined(1).Token > 0);
    }

    [Fact]
    public void Numbers_that_do_not_grow_end_the_connection()
    {
        var stage = new TypedStage();
        var client = stage.Connect();
        client.Join(5, "A");
        client.AwaitJoined(5);
        client.Join(5, "B");
        Assert.StartsWith("its request cannot be decoded", client.Await(MemberFrame.Closing).Read().Text(), StringComparison.Ordinal);
    }
}
