using System.Collections.Concurrent;
using System.Net.Sockets;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Migration;

/// <summary>Creates nodes below /load through every server until the servers stop, and remembers the acknowledged ones.</summary>
internal sealed class WriteLoad(IReadOnlyList<ServerProcess> servers)
{
    private const int Sequential = 2,
        WritesPerRun = 600;
    private readonly ConcurrentQueue<string> _acknowledged = [];

    /// <summary>Starts writing, and sends the signal to all servers while writes are in flight.</summary>
    public void RunAndStopServers(int signal)
    {
        int goal = _acknowledged.Count + WritesPerRun;
        Task[] writers =
        [
            .. servers.Select(server =>
                Task.Factory.StartNew(() => Write(server), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            ),
        ];
        Wait.Until(() => _acknowledged.Count >= goal, details: servers[0].Output);
        foreach (var server in servers)
            server.Process.Signal(signal);
        Assert.All(servers, static server => Assert.True(server.Process.WaitForExit(30)));
        var failures = Assert.Throws<AggregateException>(() => Task.WaitAll(writers)).InnerExceptions;
        Assert.All(failures, static failure => Assert.True(failure is IOException or SocketException, failure.ToString()));
    }

    /// <summary>Reads each server once, because ZooKeeper 3.8.0 occasionally stalls a lone client's request (ZOOKEEPER-4537).</summary>
    public void AssertNothingIsLost()
    {
        Assert.Distinct(_acknowledged);
        foreach (var server in servers)
        {
            using var session = new RawSession(server.Port);
            var names = new JuteReader(session.CallOrThrow(Op.GetChildren, Op.PathWatch("/load", false)).Body).Strings();
            Assert.Empty(_acknowledged.Except(names.Select(static name => "/load/" + name)));
            session.Close();
        }
    }

    private void Write(ServerProcess server)
    {
        using var session = new RawSession(server.Port);
        _ = session.Call(Op.Create, Op.CreateBody("/load", [], Acl.Open, 0));
        byte[] request = Op.CreateBody("/load/n", new byte[100], Acl.Open, Sequential);
        while (true)
            _acknowledged.Enqueue(new JuteReader(session.CallOrThrow(Op.Create, request).Body).String()!);
    }
}
