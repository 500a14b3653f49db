using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>What a flight recorder hears is what its replay does: as many sends, of the same bytes.</summary>
[Collection("doors")]
public sealed class TapTests
{
    /// <summary>A socket took more after its connection was marked for the turn's send: it stood in the list twice, was heard twice, and the replay of a healthy member stopped at a difference.</summary>
    [Theory, MemberData(nameof(Stage.Kinds), MemberType = typeof(Stage))]
    public void A_turn_s_last_send_is_heard_once_a_connection(string kind)
    {
        using var stage = new Stage(kind);
        var tap = new CountingTap();
        stage.Network.Tap = tap;
        stage.Strand.Start();
        Connection? connection = null;
        string address = stage.Listen(c =>
        {
            connection = c;
            return new Owner();
        });
        using var client = Stage.Client(address);
        Stage.Until(() => stage.Ask(() => connection is not null), "the connection");

        void Add(int bytes)
        {
            connection!.Output.Bytes(new byte[bytes]);
            connection.Flush();
        }

        var taken = new byte[1_000_000];
        stage.Ask(() =>
        {
            Add(40_000_000);
            return 0;
        });
        for (int i = 0; i < 5; i++)
        {
            int step = 0;
            stage.Pumped.OnPump = _ =>
            {
                tap.Sends = 0;
                if (step == 1)
                    stage.Strand.Post(() =>
                    {
                        Add(1);
                        step = 2;
                    }); // the next turn marks it before it hears that the socket takes more
                else if (step == 2)
                    Add(1); // and once more when it pumps
                if (step > 0)
                    step++;
                return Instant.Never;
            };
            stage.Ask(() =>
            {
                while (client.Available > 0)
                    client.Receive(taken); // there is room again
                return step = 1;
            });
            Stage.Until(() => stage.Ask(() => step > 2), "three turns");
        }
        stage.Ask(() => stage.Pumped.OnPump = _ => Instant.Never);
        Assert.True(tap.Lefts > 0, "the socket took everything");
        Assert.Equal(1, tap.Most);
    }

    private sealed class CountingTap : NetworkTap
    {
        public int Sends { get; set; }
        public int Most { get; private set; }
        public int Lefts { get; private set; }

        public override void Output(Connection connection, ReadOnlySpan<byte> fresh) => Sends++;

        public override void Left(Connection connection, int length, int unsent) => Lefts++;

        public override void Flushed() => Most = Math.Max(Most, Sends);

        public override void Listening(Func<Connection, IConnectionOwner?> accept) { }

        public override void Accepted(Connection connection, Func<Connection, IConnectionOwner?> accept) { }

        public override void Dialed(Connection connection) { }

        public override void Connected(Connection connection) { }

        public override void Read(Connection connection, ReadOnlySpan<byte> fresh) { }

        public override void Again(Connection connection) { }

        public override void Closed(Connection connection, string reason) { }

        public override void Dropped(Connection connection) { }

        public override void Took(Connection connection, int length, int unsent) { }
    }
}
