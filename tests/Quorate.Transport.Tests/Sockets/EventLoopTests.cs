using System.Diagnostics;
using System.Net.Sockets;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Checks the event loop and its connections on both network implementations.</summary>
[Collection(nameof(RealSockets))]
public sealed class EventLoopTests
{
    private static TestHost Start(string kind)
    {
        var host = new TestHost(kind);
        host.Loop.Start();
        return host;
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void A_large_message_is_echoed_through_partial_sends(string kind)
    {
        using var host = Start(kind);
        string address = host.Listen(_ => DelegateOwner.Echo());
        using var client = TestHost.Connect(address);
        var sent = new byte[20_000_000];
        new Random(1).NextBytes(sent);
        int accepted = 0;
        var sending = new Thread(() => accepted = client.Send(sent));
        sending.Start();
        Thread.Sleep(200); // let the server's socket fill up, so that its sends are partial
        Assert.Equal(sent, TestHost.ReadAll(client, sent.Length));
        sending.Join();
        Assert.Equal(sent.Length, accepted);
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Unconsumed_bytes_are_passed_again_together_with_new_ones(string kind)
    {
        using var host = Start(kind);
        int calls = 0;
        byte[]? whole = null;
        string address = host.Listen(_ => new DelegateOwner
        {
            Bytes = (_, bytes) =>
            {
                calls++;
                if (bytes.Length < 1_000_000)
                    return 0;
                whole = bytes;
                return bytes.Length;
            },
        });
        using var client = TestHost.Connect(address);
        var sent = new byte[1_000_000];
        new Random(2).NextBytes(sent);
        client.Send(sent, 0, 3, SocketFlags.None);
        Wait.Until(() => host.Invoke(() => calls) > 0, "the first bytes arrive");
        client.Send(sent, 3, sent.Length - 3, SocketFlags.None);
        Wait.Until(() => whole != null, "all bytes arrive in one call");
        Assert.Equal(sent, whole);
        Assert.True(calls > 1);
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Again_passes_the_remaining_bytes_in_the_next_turn(string kind)
    {
        using var host = Start(kind);
        var turns = new List<long>();
        string address = host.Listen(_ => new DelegateOwner
        {
            Bytes = (connection, bytes) =>
            {
                turns.Add(host.Loop.Turns);
                if (bytes.Length > 10)
                    connection.Again();
                return Math.Min(10, bytes.Length);
            },
        });
        using var client = TestHost.Connect(address);
        client.Send(new byte[95]);
        Wait.Until(() => host.Invoke(() => turns.Count) == 10, "the owner is called ten times");
        Assert.Equal(10, host.Invoke(() => turns.Distinct().Count()));
        long quiet = host.Loop.Turns;
        Thread.Sleep(100);
        Assert.InRange(host.Loop.Turns - quiet, 0, 2);
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Nothing_is_read_while_Reading_is_false(string kind)
    {
        using var host = Start(kind);
        Connection? accepted = null;
        int received = 0;
        string address = host.Listen(connection =>
        {
            accepted = connection;
            connection.Reading = false;
            return new DelegateOwner
            {
                Bytes = (_, bytes) =>
                {
                    received += bytes.Length;
                    return bytes.Length;
                },
            };
        });
        using var client = TestHost.Connect(address);
        client.Send(new byte[100]);
        Thread.Sleep(100);
        long turns = host.Loop.Turns;
        Assert.Equal(0, host.Invoke(() => received));
        Thread.Sleep(100);
        Assert.InRange(host.Loop.Turns - turns, 0, 3);
        host.Invoke(() => accepted!.Reading = true);
        Wait.Until(() => host.Invoke(() => received) == 100, "the bytes arrive");
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    [Trait("Platform", "Linux")]
    public void A_client_that_never_reads_shows_in_Unsent_and_does_not_make_the_loop_spin(string kind)
    {
        using var host = Start(kind);
        Connection? accepted = null;
        string address = host.Listen(connection =>
        {
            accepted = connection;
            return new DelegateOwner();
        });
        using var client = TestHost.Connect(address);
        Wait.Until(() => host.Invoke(() => accepted != null), "the server accepts");
        host.Invoke(() =>
        {
            accepted!.Output.Take(30_000_000);
            accepted.Flush();
            return 0;
        });
        Thread.Sleep(100);
        Assert.InRange(host.Invoke(() => accepted!.Unsent), 10_000_000, 30_000_000);
        long turns = host.Loop.Turns;
        Thread.Sleep(200);
        Assert.InRange(host.Loop.Turns - turns, 0, 4);
        host.Invoke(() =>
        {
            accepted!.Abort();
            return 0;
        });
        Wait.Until(() => host.Invoke(() => host.Network.Count) == 0, "the connection is removed");
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Close_sends_the_remaining_output_first(string kind)
    {
        using var host = Start(kind);
        string address = host.Listen(_ => new DelegateOwner
        {
            Bytes = (connection, bytes) =>
            {
                connection.Output.Take(5_000_000).Fill(7);
                connection.Close();
                return 1;
            },
        });
        using var client = TestHost.Connect(address);
        client.Send("ruok"u8);
        Thread.Sleep(100);
        var read = TestHost.ReadAll(client, 5_000_001);
        Assert.Equal(5_000_000, read.Length);
        Wait.Until(() => host.Invoke(() => host.Network.Count) == 0, "the connection is removed");
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    [Trait("Platform", "Linux")]
    public void A_close_and_a_reset_are_both_reported_to_the_owner(string kind)
    {
        using var host = Start(kind);
        var reasons = new List<string>();
        int received = 0;
        string address = host.Listen(_ => new DelegateOwner
        {
            Bytes = (_, bytes) =>
            {
                received += bytes.Length;
                return bytes.Length;
            },
            Closed = (_, reason) => reasons.Add(reason.Text),
        });
        using (var client = TestHost.Connect(address))
            client.Send("x"u8);
        Wait.Until(() => host.Invoke(() => reasons.Count) == 1, "the close is reported");
        var resetting = TestHost.Connect(address);
        resetting.Send("x"u8);
        Wait.Until(() => host.Invoke(() => received) == 2, "the second client's byte arrives");
        resetting.LingerState = new LingerOption(true, 0);
        resetting.Dispose();
        Wait.Until(() => host.Invoke(() => reasons.Count) == 2, "the reset is reported");
        Assert.Equal("the other end closed", reasons[0]);
        Assert.Contains("reset", reasons[1], StringComparison.OrdinalIgnoreCase);
        Assert.Equal(0, host.Invoke(() => host.Network.Count));
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void A_reset_while_Reading_is_false_does_not_make_the_loop_spin(string kind)
    {
        using var host = Start(kind);
        Connection? accepted = null;
        string address = host.Listen(connection =>
        {
            accepted = connection;
            connection.Reading = false;
            return new DelegateOwner();
        });
        var resetting = TestHost.Connect(address);
        resetting.Send("x"u8);
        Wait.Until(() => host.Invoke(() => accepted != null), "the server accepts");
        resetting.LingerState = new LingerOption(true, 0);
        resetting.Dispose();
        Thread.Sleep(50);
        long turns = host.Loop.Turns;
        Thread.Sleep(200);
        Assert.InRange(host.Loop.Turns - turns, 0, 3);
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Connecting_works_by_address_and_by_name_and_reports_a_refusal(string kind)
    {
        using var host = Start(kind);
        string address = host.Listen(_ => DelegateOwner.Echo());
        var events = new List<string>();
        DelegateOwner RecordingOwner(string name) =>
            new()
            {
                Connected = connection =>
                {
                    events.Add(name + " connected");
                    connection.Output.Bytes("hi"u8);
                    connection.Flush();
                },
                Bytes = (_, bytes) =>
                {
                    events.Add(name + " " + System.Text.Encoding.UTF8.GetString(bytes));
                    return bytes.Length;
                },
                Closed = (_, reason) => events.Add(name + " closed: " + reason.Kind),
            };
        host.Invoke(() => host.Network.Connect(address, RecordingOwner("number")));
        host.Invoke(() => host.Network.Connect(address.Replace("127.0.0.1", "localhost"), RecordingOwner("name")));
        host.Invoke(() => host.Network.Connect($"127.0.0.1:{Ports.Free()}", RecordingOwner("dead")));
        Wait.Until(() => host.Invoke(() => events.Count) == 5, details: () => host.Invoke(() => string.Join(", ", events)));
        Assert.Contains("number hi", events);
        Assert.Contains("name hi", events);
        Assert.Contains("dead closed: Refused", events);
        Assert.Throws<NetworkException>(() => host.Invoke(() => host.Network.Connect("nonsense", new DelegateOwner())));
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Connecting_to_an_unknown_host_reports_the_failed_lookup(string kind)
    {
        using var host = Start(kind);
        string? reason = null;
        host.Invoke(() => host.Network.Connect("no-such-host.invalid:5", new DelegateOwner { Closed = (_, why) => reason = why.Text }));
        Wait.Until(() => host.Invoke(() => reason) is not null, "the connection attempt fails");
        // The reason depends on whether this machine has a name server.
        Assert.Matches("^(no such host$|the name server does not answer)", reason);
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    [Trait("Platform", "Linux")]
    public void A_port_in_use_and_an_invalid_address_are_explained_in_one_line(string kind)
    {
        using var host = Start(kind);
        string address = host.Listen(_ => null);
        var used = Assert.Throws<NetworkException>(() => host.Invoke(() => host.Network.Listen(address, _ => null)));
        Assert.StartsWith($"cannot listen on {address}: Address already in use", used.Message);
        foreach (string wrong in new[] { "127.0.0.1", "127.0.0.1:", ":80", "127.0.0.1:65536", "127.0.0.1:-1", "::1:80", "" })
            Assert.Contains(
                "is not HOST:PORT",
                Assert.Throws<NetworkException>(() => host.Invoke(() => host.Network.Listen(wrong, _ => null))).Message
            );
        Assert.StartsWith(
            "cannot listen on 198.51.100.1:80",
            Assert.Throws<NetworkException>(() => host.Invoke(() => host.Network.Listen("198.51.100.1:80", _ => null))).Message
        );
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void A_port_can_be_reused_immediately(string kind)
    {
        string address;
        using (var host = Start(kind))
        {
            address = host.Listen(_ => DelegateOwner.Echo());
            using var client = TestHost.Connect(address);
            client.Send("x"u8);
            TestHost.ReadAll(client, 1);
        }
        using var next = Start(kind);
        Assert.Equal(address, next.Invoke(() => next.Network.Listen(address, _ => null)));
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    [Trait("Platform", "Linux")]
    public void The_event_loop_sleeps_until_the_requested_time(string kind)
    {
        using var host = new TestHost(kind);
        var wakes = new List<long>();
        long due = 0;
        host.Pollable.OnPoll = now =>
        {
            if (now.Micros >= due)
            {
                wakes.Add(now.Micros);
                due = now.Micros + 20_000;
            }
            return due;
        };
        host.Loop.Start();
        Wait.Until(() => host.Loop.Turns >= 40, "the event loop has taken 40 turns");
        host.Loop.Stop();
        Assert.True(host.Loop.Join(Wait.Timeout));
        // Each wakeup takes one turn. A loop that wakes too early or spins takes many.
        Assert.InRange(wakes.Count, host.Loop.Turns - 10, host.Loop.Turns);
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void Actions_posted_from_many_threads_all_run_and_no_wakeup_is_lost(string kind)
    {
        using var host = Start(kind);
        int ran = 0;
        var threads = Enumerable
            .Range(0, 4)
            .Select(_ => new Thread(() =>
            {
                for (int i = 0; i < 20_000; i++)
                {
                    host.Loop.Post(() => ran++);
                    if (i % 100 == 0)
                        Thread.Yield();
                }
            }))
            .ToArray();
        foreach (var thread in threads)
            thread.Start();
        foreach (var thread in threads)
            thread.Join();
        Wait.Until(() => Volatile.Read(ref ran) == 80_000, "all posted actions have run");
        for (int i = 0; i < 500; i++)
            host.Invoke(() => 0); // each call finds the loop waiting, or about to wait
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void A_violated_invariant_stops_the_event_loop_and_is_reported(string kind)
    {
        var host = new TestHost(kind);
        Exception? reported = null;
        host.Loop.Ended = failure => reported = failure;
        host.Pollable.OnPoll = _ => throw new InvariantException("Test", "broken");
        host.Loop.Start();
        Assert.True(host.Loop.Join(Wait.Timeout));
        Assert.IsType<InvariantException>(reported);
        Assert.Contains(host.EventLog.Lines, text => text.Contains("Test: broken"));
    }

    [Theory, MemberData(nameof(TestHost.Kinds), MemberType = typeof(TestHost))]
    public void FlushPeers_sends_urgent_connections_before_the_turn_ends(string kind)
    {
        using var host = new TestHost(kind);
        Connection? peer = null,
            client = null;
        host.Loop.Start();
        string peers = host.Listen(connection =>
        {
            peer = connection;
            connection.Urgent = true;
            return new DelegateOwner();
        });
        string clients = host.Listen(connection =>
        {
            client = connection;
            return new DelegateOwner();
        });
        using var a = TestHost.Connect(peers);
        using var b = TestHost.Connect(clients);
        Wait.Until(() => host.Invoke(() => peer != null && client != null), "the server accepts");
        bool inTime = host.Invoke(() =>
        {
            foreach (var connection in new[] { peer!, client! })
            {
                connection.Output.Bytes("x"u8);
                connection.Flush();
            }
            host.Network.FlushPeers();
            return a.Poll(500_000, SelectMode.SelectRead) && !b.Poll(50_000, SelectMode.SelectRead);
        });
        Assert.True(inTime);
        Assert.Equal("x"u8.ToArray(), TestHost.ReadAll(b, 1));
    }

    [System.Runtime.InteropServices.DllImport("libc")]
    private static extern int dup(int descriptor);

    [System.Runtime.InteropServices.DllImport("libc")]
    private static extern int close(int descriptor);

    /// <summary>
    /// A child process holds a copy of every socket between fork and exec. If a closed socket stayed registered with epoll, the event loop
    /// would receive events for a connection that has ended.
    /// </summary>
    [LinuxFact]
    [Trait("Platform", "Linux")]
    public void A_closed_socket_with_a_duplicated_descriptor_causes_no_more_events()
    {
        using var host = new TestHost("epoll");
        int turns = 0;
        long wakeAt = Instant.Never;
        using var woke = new ManualResetEventSlim();
        host.Pollable.OnPoll = now =>
        {
            turns++;
            if (now.Micros >= wakeAt)
                woke.Set();
            return woke.IsSet ? Instant.Never : wakeAt;
        };
        host.Loop.Start();
        EpollConnection? served = null;
        string address = host.Listen(connection =>
        {
            served = (EpollConnection)connection;
            return new DelegateOwner();
        });
        using var client = TestHost.Connect(address);
        Wait.Until(() => host.Invoke(() => served is not null), "the server accepts");
        int copy = host.Invoke(() =>
        {
            int held = dup(served!.Descriptor!.Number);
            served.Abort();
            return held;
        });
        Assert.Equal(1, client.Send([1])); // the copy keeps the socket open, and this byte makes it readable
        int before = host.Invoke(() =>
        {
            wakeAt = BootClock.Micros() + 100_000; // the only reason for another turn
            return turns;
        });
        Assert.True(woke.Wait(Wait.Timeout));
        Assert.InRange(host.Invoke(() => turns) - before, 0, 20);
        Assert.Equal(0, close(copy));
    }
}
