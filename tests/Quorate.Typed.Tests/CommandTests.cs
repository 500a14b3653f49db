using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Checks that commands take effect once whatever happens to the connection, and that none blocks another.</summary>
public class CommandTests
{
    /// <summary>
    /// Many callers in one process wait for a lock, and the holder's Leave follows them on the same connection (primitives.md §7).
    /// </summary>
    [Fact]
    public void Waiting_joins_do_not_block_other_requests()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        client.Join(1);
        Assert.True(client.AwaitJoined(1).Token > 0);
        byte[] second = [];
        for (int n = 2; n <= 500; n++)
        {
            client.Join(n);
            var (token, key) = client.AwaitJoined(n);
            Assert.Equal(0, token);
            client.Watch(n, key);
            if (n == 2)
                second = key;
        }
        Assert.Equal(0, client.AwaitToken(2));
        client.Ping(1);
        client.Ask(7);
        client.Leave(501, 1);
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(501));
        Assert.True(client.AwaitToken(2) > 0);
        client.Await(MemberFrame.Pong, 1);
        client.Await(MemberFrame.Reply, 7);
        Assert.NotEmpty(second);
    }

    /// <summary>
    /// 1. A client sends commands to a member. 2. They take effect, and the member dies before it answers. 3. The client reconnects to
    /// another member, receives the answers of the applied commands, and resends only the others.
    /// </summary>
    [Fact]
    public void After_a_lost_connection_the_client_is_told_what_took_effect()
    {
        for (int turns = 0; turns < 12; turns++)
        {
            var cluster = new TypedCluster(3);
            var first = cluster.Follower;
            var client = cluster.Connect(first);
            for (int n = 1; n <= 3; n++)
                client.Join(n, "L" + n);
            cluster.Network.Run(turns);
            first.Kill();
            cluster.Network.Until(() => client.Ended is not null);
            var again = cluster.Dial(cluster.Leader);
            again.Hello(client);
            Assert.Equal(HandshakeResult.Welcome, again.AwaitWelcome());
            Assert.Equal(again.LastNumber, again.Unconfirmed.Count);
            for (int n = 1; n <= 3; n++)
            {
                long token;
                if (n <= again.LastNumber)
                {
                    var r = new ByteReader(again.Unconfirmed[n]);
                    Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
                    token = r.Int64();
                }
                else
                {
                    again.Join(n, "L" + n);
                    token = again.AwaitJoined(n).Token;
                }
                Assert.True(token > 0);
                Assert.Equal([token], Tokens(again, "L" + n, n));
            }
        }
    }

    /// <summary>Only the connection breaks. The commands that the member forwarded before take effect, and no later ones.</summary>
    [Fact]
    public void A_broken_connection_neither_loses_nor_duplicates_a_command()
    {
        for (int turns = 0; turns < 8; turns++)
        {
            var cluster = new TypedCluster(3);
            var client = cluster.Connect(cluster.Follower);
            for (int n = 1; n <= 3; n++)
                client.Join(n, "L" + n);
            cluster.Network.Run(turns);
            client.Break();
            var again = cluster.Dial(cluster.Follower);
            again.Hello(client);
            Assert.Equal(HandshakeResult.Welcome, again.AwaitWelcome());
            long done = again.LastNumber;
            for (long n = done + 1; n <= 3; n++)
                again.Join(n, "L" + n);
            for (long n = done + 1; n <= 3; n++)
                Assert.True(again.AwaitJoined(n).Token > 0);
            for (int n = 1; n <= 3; n++)
                Assert.Single(Tokens(again, "L" + n, n));
        }
    }

    [Fact]
    public void Confirmed_answers_are_not_sent_again()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        for (int n = 1; n <= 4; n++)
        {
            client.Join(n, "L" + n, confirmed: n == 4 ? 2 : 0);
            client.AwaitJoined(n);
        }
        var again = cluster.Dial(cluster[1]);
        again.Hello(client, confirmed: 3);
        again.AwaitWelcome();
        Assert.Equal(4, again.LastNumber);
        Assert.Equal([4L], again.Unconfirmed.Keys);
    }

    [Fact]
    public void An_unacceptable_command_is_refused_with_its_reason()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        client.Command(1, 0, PrimitiveKind.Lock, "", (byte)WaitQueueOperation.Join, _ => { });
        Refused(1, AnswerCode.Invalid, "a name of 1 to 512 bytes");
        client.Command(2, 0, PrimitiveKind.Lock, "L", (byte)WaitQueueOperation.Join, w => w.Take(300_000));
        Refused(2, AnswerCode.Invalid, "bytes, and this one has 300");
        client.Join(1100, confirmed: 10);
        Refused(1100, AnswerCode.Busy, "1024 responses are waiting");
        client.Join(1101, confirmed: 1100); // the numbers in between are never used
        Assert.True(client.AwaitJoined(1101).Token > 0);
        client.Command(1102, 1101, (PrimitiveKind)99, "L", 1, _ => { });
        Refused(1102, AnswerCode.Invalid, "does not know the operation");

        void Refused(long number, AnswerCode code, string reason)
        {
            var refused = client.AwaitRefused();
            Assert.Equal((ClientFrame.Command, number, code), (refused.Frame, refused.Id, refused.Code));
            Assert.Contains(reason, refused.Reason, StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// A member holds at most 256 KiB of unapplied commands. It refuses the rest, keeps reading, and serves other clients.
    /// </summary>
    [Fact]
    public void A_member_with_a_full_window_refuses_commands_and_keeps_reading()
    {
        var cluster = new TypedCluster(3);
        var (client, other) = (cluster.Connect(cluster.Follower), cluster.Connect(cluster.Follower));
        for (int n = 1; n <= 6; n++)
            client.Command(n, 0, PrimitiveKind.Lock, "L" + n, (byte)WaitQueueOperation.Join, w =>
            {
                w.Take(9).Clear();
                w.Bool(true);
                w.Sized(new byte[100_000]);
            });
        client.Ping(1);
        client.Await(MemberFrame.Pong, 1);
        other.Join(1);
        Assert.True(other.AwaitJoined(1).Token > 0);
        cluster.Network.Until(() => client.Received.Count == 6);
        Assert.Contains(client.Received, f => f.Kind == MemberFrame.Refused);
        Assert.Contains(client.Received, f => f.Kind == MemberFrame.Answer);
    }

    private static List<long> Tokens(RawClient client, string name, long ask)
    {
        client.Ask(ask, name);
        var r = client.Await(MemberFrame.Reply, ask).Read();
        r.Int64();
        r.Int64();
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        var tokens = new List<long>();
        for (int left = r.Int32(); left > 0; left--)
            tokens.Add(WaiterEntry.Read(ref r).Token);
        Assert.True(r.Ok && r.AtEnd);
        return tokens;
    }
}
