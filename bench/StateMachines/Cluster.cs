using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace StateMachines;

/// <summary>Runs the three processes of one system.</summary>
internal sealed class Cluster : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("quorate-state-machines-");
    private readonly Process[] _nodes;

    public Cluster(string system)
    {
        string ports = $"{FreePort()},{FreePort()},{FreePort()}";
        _nodes = [.. Enumerable.Range(0, 3).Select(i => Start(["node", system, $"{i}", ports, Path.Join(_data.FullName, $"{i}")]))];
    }

    /// <summary>Offers a request to each process until the leader has run it.</summary>
    public async Task<double> MeasureAsync(string request)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            foreach (var node in _nodes)
            {
                await node.StandardInput.WriteLineAsync(request);
                string reply = await node.StandardOutput.ReadLineAsync(timeout.Token) ?? throw new IOException("A process has exited.");
                if (reply.Length > 0)
                    return double.Parse(reply);
            }
            await Task.Delay(100, timeout.Token);
        }
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
        {
            node.Kill();
            node.WaitForExit();
            node.Dispose();
        }
        _data.Delete(recursive: true);
    }

    private static Process Start(string[] arguments) =>
        Process.Start(
            new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true }
        )!;

    private static int FreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }
}
