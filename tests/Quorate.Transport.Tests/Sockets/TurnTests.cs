using System.Net.Sockets;
using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>A turn of the event loop reads a bounded number of bytes. A turn that is slow anyway logs what took the time.</summary>
[Collection(nameof(RealSockets))]
[Trait("Tier", "Slow")]
[Trait("Category", "Exclusive")]
public sealed class TurnTests
{
    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void A_turn_reads_a_bounded_number_of_bytes_and_serves_clients_in_rotation(string kind)
    {
        const int clients = 24,
            each = 1_000_000;
        using var host = new TestHost(kind);
        var turns = new Dictionary<long, int>();
        var reads = new int[clients];
        var connections = new List<Connection>();
        long received = 0;
        int most = 0; // the most reads of any client at the time of the last client's first read
        host.Loop.Start();
        string address = host.Listen(connection =>
        {
            int number = connections.Count;
            connections.Add(connection);
            connection.Reading = false;
            return new DelegateOwner
            {
                Bytes = (_, bytes) =>
                {
                    turns[host.Loop.Turns] = turns.GetValueOrDefault(host.Loop.Turns) + bytes.Length;
                    received += bytes.Length;
                    if (reads[number]++ == 0)
                        most = reads.Max();
                    return bytes.Length;
                },
            };
        });
        var sockets = Enumerable.Range(0, clients).Select(_ => TestHost.Connect(address)).ToArray();
        var senders = sockets.Select(s => new Thread(() => s.Send(new byte[each]))).ToArray();
        foreach (var sender in senders)
            sender.Start();
        Wait.Until(() => host.Invoke(() => connections.Count) == clients, "the server accepts");
        Thread.Sleep(100); // let every socket receive more than one turn reads from it
        host.Invoke(() =>
        {
            foreach (var connection in connections)
                connection.Reading = true;
            return 0;
        });
        Wait.Until(() => host.Invoke(() => received) == clients * each, "all bytes arrive");
        foreach (var sender in senders)
            sender.Join();
        Assert.InRange(host.Invoke(() => turns.Values.Max()), 1, SocketNetwork.TurnBytes + SocketNetwork.ReadBytes);
        Assert.InRange(host.Invoke(() => most), 1, 2);
        foreach (var socket in sockets)
            socket.Dispose();
    }

    [LinuxFact]
    [Trait("Platform", "Linux")]
    public void A_slow_turn_logs_what_took_the_time_except_during_startup()
    {
        using var host = new TestHost("epoll");
        var part = TurnPart.Other;
        int slow = 0;
        host.Pollable.OnPoll = _ =>
        {
            if (slow > 0)
            {
                slow--;
                TurnParts.Enter(part);
                Thread.Sleep(60);
            }
            return Instant.Never;
        };
        host.Loop.IsStarting = true;
        host.Loop.Start();
        SlowTurn(TurnPart.Snapshot);
        Assert.Equal(1, host.Loop.Watch.SlowTurns);
        Assert.Empty(host.EventLog.Lines);

        host.Invoke(() => host.Loop.IsStarting = false);
        SlowTurn(TurnPart.Applying);
        string text = Assert.Single(host.EventLog.Lines);
        Assert.Matches(@"^this member's event loop stalled for \d+ ms: applying entries \d+ ms", text);
        Assert.EndsWith("the machine is overloaded, or this process was paused", text);
        Assert.InRange(host.Loop.Watch.LongestMicros, 60_000, 10_000_000);

        SlowTurn(TurnPart.Journal); // within the same second, so it is only counted, and the next line reports it
        Assert.Single(host.EventLog.Lines);
        Assert.Equal(3, host.Loop.Watch.SlowTurns);
        Thread.Sleep(1000);
        SlowTurn(TurnPart.Journal);
        Assert.Matches(@"writing the journal \d+ ms.*; its disk is slow; .*not logged: 1$", host.EventLog.Lines[^1]);

        void SlowTurn(TurnPart doing)
        {
            long before = host.Loop.Watch.SlowTurns;
            host.Loop.Post(() => (part, slow) = (doing, 1));
            Wait.Until(() => host.Invoke(() => host.Loop.Watch.SlowTurns) > before, "the slow turn is counted");
        }
    }
}
