using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Quorate.Release.Tests.Offered;

/// <summary>`quorate serve` as a process, kept in memory, on ports that the system picks.</summary>
internal sealed partial class ServedCommand : IDisposable
{
    private readonly Process _process;
    private readonly DirectoryInfo _data;
    private string _servers = "";

    private ServedCommand(Process process, DirectoryInfo data) => (_process, _data) = (process, data);

    public HttpClient Client { get; } = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };

    /// <summary>Waits for the line that scripts wait for: `ready: id=1 zookeeper=HOST:PORT http=HOST:PORT`.</summary>
    public static async Task<ServedCommand> StartAsync(string command, params string[] flags)
    {
        var data = Directory.CreateTempSubdirectory("quorate-release-tests-");
        string[] serve = ["serve", "--data", data.FullName, "--storage", "memory", "--zookeeper", "127.0.0.1:0", "--http", "127.0.0.1:0"];
        var start = new ProcessStartInfo(command, [.. serve, .. flags]) { RedirectStandardOutput = true };
        var served = new ServedCommand(Process.Start(start)!, data);
        try
        {
            served.Client.BaseAddress = new Uri($"http://{await served.HttpAsync().WaitAsync(TimeSpan.FromSeconds(60))}/");
            return served;
        }
        catch
        {
            served.Dispose();
            throw;
        }
    }

    /// <summary>Runs a client command against this member and fails the test unless it succeeds.</summary>
    public async Task RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(_process.StartInfo.FileName, [.. arguments, "--servers", _servers])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, string.Concat(output));
    }

    public void Dispose()
    {
        Client.Dispose();
        if (!_process.HasExited)
            _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _data.Delete(recursive: true);
    }

    private async Task<string> HttpAsync()
    {
        var said = new List<string>();
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            said.Add(line);
            if (!Ready().IsMatch(line))
                continue;
            _ = _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null); // or the pipe would fill
            var addresses = Ready().Match(line).Groups;
            _servers = addresses[1].Value;
            return addresses[2].Value;
        }
        throw new InvalidOperationException($"it ended and said:\n{string.Join('\n', said)}");
    }

    [GeneratedRegex(@"^ready: id=1 zookeeper=(\S+) http=(127\.0\.0\.1:\d+)$")]
    private static partial Regex Ready();
}
