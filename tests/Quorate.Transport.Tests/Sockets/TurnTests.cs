using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>
/// No turn of the main loop takes in more than a bounded number of bytes, and one that was slow all the same says what it did.
/// </summary>
[Collection("doors")]
public sealed class TurnTests
{
    [Theory, MemberData(nameof(Stage.Kinds), MemberType = typeof(Stage))]
    public void A_turn_reads_so_much_of_clients_and_everybody_in_turn(string kind)
    {
        const int clients = 24,
            each = 1_000_000;
        using var stage = new Stage(kind);
        var turns = new Dictionary<long, int>();
        var reads = new int[clients];
        var connections = new List<Connection>();
        long received = 0;
        int most = 0; // reads of one client when the last one had its first
        stage.Strand.Start();
        string address = stage.Listen(connection =>
        {
            int number = connections.Count;
            connections.Add(connection);
            connection.Reading = false;
            return new Owner
            {
                Bytes = (_, bytes) =>
                {
                    turns[stage.Strand.Turns] = turns.GetValueOrDefault(stage.Strand.Turns) + bytes.Length;
                    received += bytes.Length;
                    if (reads[number]++ == 0)
                        most = reads.Max();
                    return bytes.Length;
                },
            };
        });
        var sockets = Enumerable.Range(0, clients).Select(_ => Stage.Client(address)).ToArray();
        var senders = sockets.Select(s => new Thread(() => s.Send(new byte[each]))).ToArray();
        foreach (var sender in senders)
            sender.Start();
        Stage.Until(() => stage.Ask(() => connections.Count) == clients, "accepted");
        Thread.Sleep(100); // every socket has more than one turn reads of it
        stage.Ask(() =>
        {
            foreach (var connection in connections)
                connection.Reading = true;
            return 0;
        });
        Stage.Until(() => stage.Ask(() => received) == clients * each, "all bytes");
        foreach (var sender in senders)
            sender.Join();
        Assert.InRange(stage.Ask(() => turns.Values.Max()), 1, SocketNetwork.TurnBytes + SocketNetwork.ReadBytes);
        Assert.InRange(stage.Ask(() => most), 1, 2);
        foreach (var socket in sockets)
            socket.Dispose();
    }

    [Fact]
    public void A_slow_turn_says_what_it_did_but_for_a_start()
    {
        using var stage = new Stage(OperatingSystem.IsLinux() ? "epoll" : "managed");
        var part = TurnPart.Other;
        int slow = 0;
        stage.Pumped.OnPump = _ =>
        {
            if (slow > 0)
            {
                slow--;
                TurnParts.Enter(part);
                Thread.Sleep(60);
            }
            return Instant.Never;
        };
        stage.Strand.IsStarting = true;
        stage.Strand.Start();
        SlowTurn(TurnPart.Snapshot);
        Assert.Equal(1, stage.Strand.Watch.SlowTurns);
        Assert.Empty(stage.Notes.Texts);

        stage.Ask(() => stage.Strand.IsStarting = false);
        SlowTurn(TurnPart.Applying);
        string text = Assert.Single(stage.Notes.Texts);
        Assert.Matches(@"^this member's event loop stalled for \d+ ms: applying entries \d+ ms", text);
        if (OperatingSystem.IsLinux())
            Assert.EndsWith("the machine is overloaded, or this process was paused", text);
        Assert.InRange(stage.Strand.Watch.LongestMicros, 60_000, 10_000_000);

        SlowTurn(TurnPart.Journal); // within the same second: it is counted, and the next line tells of it
        Assert.Single(stage.Notes.Texts);
        Assert.Equal(3, stage.Strand.Watch.SlowTurns);
        Thread.Sleep(1000);
        SlowTurn(TurnPart.Journal);
        if (!OperatingSystem.IsLinux())
            return; // elsewhere the system does not say whether a thread ran
        Assert.Matches(@"writing the journal \d+ ms.*; its disk is slow; .*not logged: 1$", stage.Notes.Texts[^1]);

        void SlowTurn(TurnPart doing)
        {
            long before = stage.Strand.Watch.SlowTurns;
            stage.Strand.Post(() => (part, slow) = (doing, 1));
            Stage.Until(() => stage.Ask(() => stage.Strand.Watch.SlowTurns) > before, "a slow turn");
        }
    }
}
