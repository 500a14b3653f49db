using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>Direct clients and whole members (pbft.md §7).</summary>
public class DirectStories
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reads_what_it_wrote(bool fastReads)
    {
        var stage = new KeyedStage(new GroupRules { FastReads = fastReads });
        var client = stage.Welcome();
        client.Create("/a", "one"u8.ToArray());
        Assert.EndsWith("one", System.Text.Encoding.UTF8.GetString(client.Read("/a").Rest.Span), StringComparison.Ordinal);
        Assert.Equal(fastReads, client.WasPastOrder);
    }

    /// <summary>1 A long answer comes in full from one member, whose word is lost; the others say its digest. 2 The client asks again. 3 What was executed is not ordered again before the next checkpoint, and in a quiet group none comes.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_answer_that_was_lost_is_said_again_in_a_quiet_group(bool fastReads)
    {
        var stage = new KeyedStage(new GroupRules { FastReads = fastReads });
        var client = stage.Welcome();
        client.Create("/large", new byte[10_000]);
        client.Loses = (_, reply) => reply.Result is { Length: > 1000 } && client.Said is { InFull: false };
        Assert.InRange(client.Read("/large", 5_000).Rest.Length, 10_000, 11_000);
    }

    /// <summary>The same where a client has no session, of which nothing is kept either: its first answers are lost, and it must learn how to open one.</summary>
    [Fact]
    public void That_there_is_no_session_is_said_again_in_a_quiet_group()
    {
        var client = new KeyedStage().Connect();
        client.Loses = (_, _) => client.Said is { InFull: false };
        Assert.False(client.Read("/zookeeper", 5_000).HasSession);
    }

    /// <summary>1 A member that lies has a client's request as soon as the others have it. 2 It brings it to them over connections of its own, again and again. 3 They would answer there, and the client wait for its time-out at each operation.</summary>
    [Fact]
    public void Nobody_takes_a_clients_answers_away_with_its_own_words()
    {
        var stage = new KeyedStage();
        var client = stage.Welcome();
        stage.Network.Open("thief", new Thief(stage, client));
        long before = stage.Network.Micros;
        for (int i = 0; i < 10; i++)
            client.Create("/mine" + i, []);
        Assert.InRange(stage.Network.Micros - before, 1, 10 * Limits.PbftTimeoutMicros / 2);
    }

    private sealed class Thief(KeyedStage stage, DirectCaller victim) : ITurnHandler
    {
        private readonly Line[] _lines = [.. stage.Members.Select(m => new Line(m, stage.Mint.New()))];

        public void BeginTurn(Instant now) { }

        public void Poll(Instant now)
        {
            foreach (var line in _lines)
            {
                line.Replies();
                line.Say(victim.Said!);
            }
        }
    }

    /// <summary>A question past the order is nobody's, is not signed, and costs its sender forty bytes: a member that answered all that came at once would not beat for as long as that takes.</summary>
    [Fact]
    public void A_flood_of_short_questions_with_long_answers_is_worked_off_turn_by_turn()
    {
        var stage = new KeyedStage(new GroupRules { FastReads = true });
        stage.Welcome().Create("/large", new byte[100_000]);
        var line = new Line(stage[1], stage.Mint.New());
        stage.Network.Run(5);
        line.Replies();
        for (int i = 1; i <= 100; i++)
            line.Say(new ClientRead(1, -i, DirectOperation.Of(DirectKind.Read, "/large"u8)), send: false);
        line.Send();
        stage.Network.Run(1);
        int first = line.Replies().Count;
        Assert.InRange(first, 1, 10);
        stage.Network.Run(50);
        Assert.Equal(100, first + line.Replies().Count);
    }
}
