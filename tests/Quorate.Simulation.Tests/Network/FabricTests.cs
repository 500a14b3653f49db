using System.Text;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Tests.Network;

public class FabricTests
{
    private sealed class Endpoint : IConnectionOwner
    {
        public StringBuilder Received { get; } = new();
        public List<string> Events { get; } = [];
        public Connection? Connection { get; set; }
        public int MaxBytesPerRead { get; set; } = int.MaxValue;

        public void OnConnected(Connection connection) => Events.Add("connected");

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int n = Math.Min(MaxBytesPerRead, bytes.Length);
            Received.Append(Encoding.ASCII.GetString(bytes[..n]));
            if (n < bytes.Length)
                connection.Again();
            return n;
        }

        public void OnClosed(Connection connection, CloseReason reason) => Events.Add(reason.Text);

        public void Send(string text)
        {
            Connection!.Output.Bytes(Encoding.ASCII.GetBytes(text));
            Connection.Flush();
        }
    }

    private sealed class TwoMachines
    {
        public Schedule Schedule { get; } = new();
        public SimFabric Fabric { get; }
        public SimNetwork A { get; }
        public SimNetwork B { get; }
        public Endpoint Client { get; } = new();
        public Endpoint Server { get; } = new();

        public TwoMachines(ulong seed)
        {
            Fabric = new SimFabric(Schedule, seed, new Trace(null)) { Chop = 0.5 };
            SimNetwork? a = null,
                b = null;
            bool askedA = false,
                askedB = false;
            a = Fabric.AddMachine(() =>
            {
                if (askedA)
                    return;
                askedA = true;
                Schedule.After(1, () =>
                {
                    askedA = false;
                    a!.Dispatch();
                    a.Collect();
                });
            });
            b = Fabric.AddMachine(() =>
            {
                if (askedB)
                    return;
                askedB = true;
                Schedule.After(1, () =>
                {
                    askedB = false;
                    b!.Dispatch();
                    b.Collect();
                });
            });
            (A, B) = (a, b);
        }

        public void Open()
        {
            B.Listen("10.0.0.2:7101", c =>
            {
                Server.Connection = c;
                return Server;
            });
            Client.Connection = A.Connect("10.0.0.2:7101", Client);
        }

        public void Run(long micros)
        {
            long until = Schedule.NowMicros + micros;
            while (Schedule.Step(until)) { }
        }
    }

    [Fact]
    public void A_stream_arrives_complete_and_in_order_however_it_is_fragmented()
    {
        for (ulong seed = 1; seed < 50; seed++)
        {
            var network = new TwoMachines(seed);
            network.Open();
            network.Server.MaxBytesPerRead = 7;
            var sent = new StringBuilder();
            for (int i = 0; i < 100; i++)
            {
                string word = $"word {i}, ";
                sent.Append(word);
                network.Client.Send(word);
                network.Run((long)seed);
            }
            network.Run(1_000_000);
            Assert.Equal(["connected"], network.Client.Events);
            Assert.Equal(sent.ToString(), network.Server.Received.ToString());
        }
    }

    [Fact]
    public void A_connection_to_a_port_without_a_listener_is_refused()
    {
        var network = new TwoMachines(1);
        network.A.Connect("10.0.0.2:1", network.Client);
        network.Run(1_000_000);
        Assert.Equal(["connection refused"], network.Client.Events);
    }

    [Fact]
    public void A_blocked_direction_holds_bytes_until_it_heals()
    {
        var network = new TwoMachines(2);
        network.Open();
        network.Run(10_000);
        network.Fabric.Block(0, 1);
        network.Client.Send("late");
        network.Server.Send("early");
        network.Run(5_000_000);
        Assert.Equal("", network.Server.Received.ToString());
        Assert.Equal("early", network.Client.Received.ToString());
        network.Fabric.Heal();
        network.Run(10_000);
        Assert.Equal("late", network.Server.Received.ToString());
    }

    [Fact]
    public void A_cut_loses_the_bytes_in_flight_and_resets_both_ends()
    {
        var network = new TwoMachines(3);
        network.Open();
        network.Run(10_000);
        network.Client.Send("lost");
        network.Run(2);
        network.Fabric.Cut(0, 1);
        network.Run(10_000);
        Assert.Equal("", network.Server.Received.ToString());
        Assert.Equal(["connected", "connection reset"], network.Client.Events);
        Assert.Equal(["connection reset"], network.Server.Events);
    }

    [Fact]
    public void The_reset_from_a_killed_process_arrives_after_its_last_bytes()
    {
        var network = new TwoMachines(4);
        network.Open();
        network.Run(10_000);
        network.Server.Send("last words");
        network.Run(1);
        network.B.Kill();
        network.Run(10_000);
        Assert.Equal("last words", network.Client.Received.ToString());
        Assert.Equal(["connected", "connection reset by peer"], network.Client.Events);
    }

    [Fact]
    public void A_power_failure_is_silent_until_the_machine_restarts_and_resets_the_connection()
    {
        var network = new TwoMachines(5);
        network.Open();
        network.Run(10_000);
        network.B.PowerCut();
        network.Client.Send("hello?");
        network.Run(5_000_000);
        Assert.Equal(["connected"], network.Client.Events);
        network.B.PowerOn();
        network.Run(10_000);
        Assert.Equal(["connected", "connection reset by peer"], network.Client.Events);
    }

    [Fact]
    public void A_receiver_that_does_not_read_blocks_its_sender()
    {
        var network = new TwoMachines(6);
        network.Fabric.WindowBytes = 1000;
        network.Open();
        network.Run(10_000);
        network.Server.Connection!.Reading = false;
        network.Client.Send(new string('x', 5000));
        network.Run(1_000_000);
        Assert.Equal(4000, network.Client.Connection!.Output.Length);
        network.Server.Connection.Reading = true;
        network.Run(1_000_000);
        Assert.Equal(5000, network.Server.Received.Length);
    }

    [Fact]
    public void A_close_arrives_after_the_bytes_that_were_sent()
    {
        var network = new TwoMachines(7);
        network.Open();
        network.Run(10_000);
        network.Client.Send("bye");
        network.Client.Connection!.Close();
        network.Run(10_000);
        Assert.Equal("bye", network.Server.Received.ToString());
        Assert.Equal(["closed by peer"], network.Server.Events);
        Assert.Equal(["connected"], network.Client.Events);
    }
}
