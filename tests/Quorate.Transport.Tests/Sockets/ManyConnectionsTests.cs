using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

[Collection(nameof(RealSockets))]
[Trait("Platform", "Linux")]
[Trait("Tier", "Slow")]
[Trait("Category", "Exclusive")]
public sealed partial class ManyConnectionsTests
{
    [StructLayout(LayoutKind.Sequential)]
    private struct Limit
    {
        public ulong Soft,
            Hard;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int getrlimit(int resource, ref Limit limit);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setrlimit(int resource, ref Limit limit);

    private const int Descriptors = 7;

    /// <summary>
    /// Both ends are in this process, so each connection takes two descriptors. The client ends are plain descriptors, which take almost no
    /// managed memory.
    /// </summary>
    [LinuxFact]
    public void Idle_connections_cost_under_a_kibibyte_each()
    {
        var limit = default(Limit);
        getrlimit(Descriptors, ref limit);
        var before = limit;
        limit.Soft = limit.Hard;
        setrlimit(Descriptors, ref limit);
        int count = (int)Math.Min(10_000, (limit.Soft - 500) / 2);
        var clients = new List<Descriptor>(count);
        try
        {
            using var host = new TestHost("epoll");
            host.Loop.Start();
            var owner = DelegateOwner.Echo();
            string address = host.Listen(_ => owner);
            long held = GC.GetTotalMemory(true);
            Dial(address, count, clients);
            Wait.Until(() => host.Invoke(() => host.Network.Count) == count, "the server accepts all connections");
            long each = (GC.GetTotalMemory(true) - held) / count;
            Assert.InRange(each, 1, 600);
            Assert.Equal(1, host.Invoke(() => 1)); // the loop still responds
            long turns = host.Loop.Turns;
            Thread.Sleep(300);
            Assert.InRange(host.Loop.Turns - turns, 0, 2);
            Console.WriteLine($"{count} idle connections: {each} managed bytes each");
        }
        finally
        {
            foreach (var client in clients)
                client.Dispose();
            setrlimit(Descriptors, ref before);
        }
    }

    [LinuxFact]
    public void A_link_has_a_descriptor_above_those_of_many_clients_and_still_closes()
    {
        using var host = new TestHost("epoll");
        host.Loop.Start();
        Connection? accepted = null;
        using var peer = TestHost.Connect(
            host.Listen(connection =>
            {
                (accepted, connection.Urgent) = (connection, true);
                return DelegateOwner.Echo();
            })
        );
        var clients = new List<Descriptor>();
        try
        {
            Dial(host.Listen(_ => DelegateOwner.Echo()), HighDescriptor.FewConnections, clients);
            Wait.Until(() => host.Invoke(() => host.Network.Count) > clients.Count, "the server accepts all connections");
            peer.Send("x"u8);
            TestHost.ReadAll(peer, 1);

            var open = new DirectoryInfo("/proc/self/fd").GetFileSystemInfos().ToDictionary(fd => int.Parse(fd.Name), fd => fd.LinkTarget);
            int own = ((EpollConnection)accepted!).Descriptor!.Number;
            int copy = Assert.Single(open, fd => fd.Value == open[own] && fd.Key != own).Key;
            Assert.True(copy > clients.Max(static client => client.Number));
            host.Loop.Post(accepted.Abort);
            Assert.Equal(0, peer.Receive(new byte[1]));
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    /// <summary>A leader that read its links last would miss its followers' replies, and step down.</summary>
    [LinuxFact]
    public void A_link_is_read_in_the_first_turn_although_more_clients_are_ready_than_a_turn_reads()
    {
        using var host = new TestHost("epoll");
        host.Loop.Start();
        int openAtRead = 0;
        var link = DelegateOwner.Echo();
        var echo = link.Bytes;
        link.Bytes = (connection, bytes) =>
        {
            openAtRead = host.Network.Count;
            return echo(connection, bytes);
        };
        using var peer = TestHost.Connect(
            host.Listen(connection =>
            {
                connection.Urgent = true;
                return link;
            })
        );
        peer.Send("x"u8);
        TestHost.ReadAll(peer, 1);
        var clients = new List<Descriptor>();
        try
        {
            Dial(host.Listen(_ => DelegateOwner.Echo()), 4 * EpollNetwork.EventsPerTurn, clients);
            Wait.Until(() => host.Invoke(() => host.Network.Count) > clients.Count, "the server accepts all connections");
            host.Loop.Post(() =>
            {
                clients.ForEach(static client => client.Dispose());
                peer.Send("y"u8);
            });

            TestHost.ReadAll(peer, 1);
            Assert.InRange(openAtRead, clients.Count - EpollNetwork.EventsPerTurn, clients.Count + 1);
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    [LinuxFact]
    public void Connections_that_are_aborted_together_release_their_sockets_over_several_turns() => EndTogether(static c => c.Abort(), "");

    [LinuxFact]
    public void Connections_that_are_closed_together_send_their_last_bytes_over_several_turns() =>
        EndTogether(
            static connection =>
            {
                connection.Output.Bytes("bye"u8);
                connection.Close();
            },
            "bye"
        );

    private static void EndTogether(Action<Connection> end, string lastBytes)
    {
        using var host = new TestHost("epoll");
        host.Loop.Start();
        List<Connection> accepted = [];
        string address = host.Listen(connection =>
        {
            accepted.Add(connection);
            return DelegateOwner.Echo();
        });
        var clients = new List<Descriptor>();
        try
        {
            Dial(address, 3 * SocketNetwork.ReleasesPerTurn, clients);
            using var last = TestHost.Connect(address);
            Wait.Until(() => host.Invoke(() => host.Network.Count) > clients.Count, "the server accepts all connections");

            List<int> open = [accepted.Count];
            host.Invoke(() =>
            {
                host.Pollable.OnPoll = _ =>
                {
                    open.Add(host.Network.Count);
                    return Instant.Never;
                };
                accepted.ForEach(end);
                return 0;
            });

            Assert.Equal(lastBytes, System.Text.Encoding.ASCII.GetString(TestHost.ReadAll(last, lastBytes.Length)));
            Assert.Equal(0, last.Receive(new byte[1]));
            Wait.Until(() => host.Invoke(() => open[^1]) == 0, "all sockets are closed");
            Assert.InRange(host.Invoke(() => open.Zip(open.Skip(1), static (a, b) => a - b).Max()), 1, 2 * SocketNetwork.ReleasesPerTurn);
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    private static unsafe void Dial(string address, int count, List<Descriptor> clients)
    {
        var to = System.Net.IPEndPoint.Parse(address).Serialize();
        for (int i = 0; i < count; i++)
        {
            var client = new Descriptor(Libc.socket(Libc.AF_INET, Libc.SOCK_STREAM | Libc.SOCK_CLOEXEC, 0));
            clients.Add(client);
            fixed (byte* bytes = to.Buffer.Span)
                Assert.Equal(0, Libc.connect(client.Number, bytes, to.Size));
        }
    }

    /// <summary>The event loop logs one line, does not spin, and accepts again when descriptors are available.</summary>
    [LinuxFact]
    public void Running_out_of_descriptors_pauses_accepting()
    {
        var before = default(Limit);
        getrlimit(Descriptors, ref before);
        using var host = new TestHost("epoll");
        host.Loop.Start();
        string address = host.Listen(_ => DelegateOwner.Echo());
        using var first = TestHost.Connect(address);
        first.Send("x"u8);
        TestHost.ReadAll(first, 1);
        using var second = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 5000 };
        using var pool = new FixedThreadPool();
        long turns;
        try
        {
            var none = before with { Soft = 3 };
            setrlimit(Descriptors, ref none);
            second.Connect(System.Net.IPEndPoint.Parse(address));
            Thread.Sleep(350);
            turns = host.Loop.Turns;
            Thread.Sleep(500);
            turns = host.Loop.Turns - turns;
        }
        finally
        {
            setrlimit(Descriptors, ref before);
        }
        Assert.InRange(turns, 1, 20);
        Assert.Contains(
            "cannot accept connections for 100 ms: Too many open files",
            Assert.Single(host.EventLog.Lines, text => text.StartsWith("cannot accept", StringComparison.Ordinal))
        );
        second.Send("y"u8);
        Assert.Equal("y"u8.ToArray(), TestHost.ReadAll(second, 1));
    }
}
