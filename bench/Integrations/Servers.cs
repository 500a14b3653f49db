using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Quorate;

namespace Integrations;

/// <summary>Runs one Redis server that syncs every write, and three Quorate members with their default settings.</summary>
internal sealed class Servers : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("quorate-integrations-").FullName;
    private readonly List<Process> _processes = [];

    public string Redis { get; } = FreeAddress();

    public string Quorate { get; } = $"{FreeAddress()},{FreeAddress()},{FreeAddress()}";

    public static int FreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    public static async Task<Servers> StartAsync()
    {
        var servers = new Servers();
        try
        {
            servers.StartAll();
            await using var client = QuorateClient.Create(servers.Quorate + ";operationTimeout=5m"); // ./quorate may have to build first
            using var outlastsSessionTimeout = new CancellationTokenSource();
            await client.ConnectAsync(outlastsSessionTimeout.Token);
            return servers;
        }
        catch
        {
            servers.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        Directory.Delete(_data, recursive: true);
    }

    private static string FreeAddress() => $"127.0.0.1:{FreePort()}";

    private void StartAll()
    {
        string[] durable = ["--dir", _data, "--appendonly", "yes", "--appendfsync", "always", "--save", ""];
        Start("redis-server", ["--bind", "127.0.0.1", "--port", Redis.Split(':')[1], .. durable]);
        string members = $"1={FreeAddress()},2={FreeAddress()},3={FreeAddress()}";
        foreach (var (index, address) in Quorate.Split(',').Index())
        {
            string[] places = ["--zookeeper", address, "--http", FreeAddress(), "--data", Path.Join(_data, $"{index + 1}")];
            Start(Path.GetFullPath("quorate"), ["serve", "--id", $"{index + 1}", "--members", members, .. places]);
        }
    }

    private void Start(string program, string[] arguments)
    {
        var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }
}
