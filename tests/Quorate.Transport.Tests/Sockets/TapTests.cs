using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>The flight recorder must see the same sends, with the same bytes, as its replay performs.</summary>
[Collection(nameof(RealSockets))]
[Trait("Platform", "Linux")]
public sealed class TapTests
{
    /// <summary>
    /// A socket can become writable after its connection was marked for the send at the end of the turn. If the connection were then listed
    /// twice, the tap would see two sends, and the replay of a healthy member would diverge.
    /// </summary>
    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void The_tap_sees_the_last_send_of_a_turn_once_per_connection(string kind)
    {
        using var host = new TestHost(kind);
        var tap = new CountingTap();
        host.Network.Tap = tap;
        host.Loop.Start();
        Connection? connection = null;
        string address = host.Listen(c =>
        {
            connection = c;
            return new DelegateOwner();
        });
        using var client = TestHost.Connect(address);
        Wait.Until(() => host.Invoke(() => connection is not null), "the server accepts");

        void Add(int bytes)
        {
            connection!.Output.Bytes(new byte[bytes]);
            connection.Flush();
        }

        var taken = new byte[1_000_000];
        host.Invoke(() =>
        {
            Add(40_000_000);
            return 0;
        });
        for (int i = 0; i < 5; i++)
        {
            int step = 0;
            host.Pollable.OnPoll = _ =>
            {
                tap.Sends = 0;
                if (step == 1)
                    host.Loop.Post(() =>
                    {
                        Add(1);
                        step = 2;
                    }); // the next turn marks the connection before it sees that the socket is writable
                else if (step == 2)
                    Add(1); // and marks it again while it polls
                if (step > 0)
                    step++;
                return Instant.Never;
            };
            host.Invoke(() =>
            {
                while (client.Available > 0)
                    client.Receive(taken); // makes the server's socket writable
                return step = 1;
            });
            Wait.Until(() => host.Invoke(() => step > 2), "three turns have run");
        }
        host.Invoke(() => host.Pollable.OnPoll = _ => Instant.Never);
        Assert.True(tap.PartialSends > 0, "the socket accepted all bytes at once");
        Assert.Equal(1, tap.MostSendsPerTurn);
    }

    private sealed class CountingTap : NetworkTap
    {
        public int Sends { get; set; }
        public int MostSendsPerTurn { get; private set; }
        public int PartialSends { get; private set; }

        public override void Output(Connection connection, ReadOnlySpan<byte> fresh) => Sends++;

        public override void Left(Connection connection, int length, int unsent) => PartialSends++;

        public override void Flushed() => MostSendsPerTurn = Math.Max(MostSendsPerTurn, Sends);

        public override void Listening(Func<Connection, IConnectionOwner?> accept) { }

        public override void Accepted(Connection connection, Func<Connection, IConnectionOwner?> accept) { }

        public override void Dialed(Connection connection) { }

        public override void Connected(Connection connection) { }

        public override void Read(Connection connection, ReadOnlySpan<byte> fresh) { }

        public override void Again(Connection connection) { }

        public override void Closed(Connection connection, CloseReason reason) { }

        public override void Dropped(Connection connection) { }

        public override void Took(Connection connection, int length, int unsent) { }
    }
}
