using System.Net.Http.Json;
using System.Text.Json;

namespace Quorate.Upgrade.Tests;

/// <summary>The addresses and the disk of one <c>quorate serve</c>, and the process that currently uses them.</summary>
internal sealed class JoiningInstance(Action<string> log) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{FreeAddress()}") };
    private ChildProcess? _process;

    public string Peer { get; } = FreeAddress();

    public string Address { get; } = FreeAddress();

    public ChildProcess Process => _process ?? throw new InvalidOperationException($"The instance at {Peer} has not been started.");

    public string Http => _http.BaseAddress!.Authority;

    public string Data => _directory.PathOf("data");

    public void Start(string program, IEnumerable<string> arguments, params (string, string)[] environment)
    {
        DisposeProcess();
        string[] own = ["--data", Data, "--peer", Peer, "--zookeeper", Address, "--http", Http];
        var options = new ChildOptions { Environment = [.. OldProcesses.Options.Environment, .. environment] };
        _process = ChildProcess.Start([program, "serve", .. own, .. arguments], options);
    }

    public Task WaitForHealthAsync(string check) =>
        Wait.UntilAsync(() => PassesAsync(check), $"the instance at {Peer} is {check}", seconds: 2 * Wait.Seconds);

    public async Task<string?> RoleAsync() => (await _http.GetFromJsonAsync<JsonElement>("api/status")).GetProperty("role").GetString();

    public void Dispose()
    {
        DisposeProcess();
        _http.Dispose();
        _directory.Dispose();
    }

    private static string FreeAddress() => $"127.0.0.1:{Ports.Free()}";

    public async Task<bool> PassesAsync(string check)
    {
        if (Process.HasExited)
            Assert.Fail($"The instance at {Peer} has exited with {Process.ExitCode}.\n{Process.Tail()}");
        try
        {
            using var response = await _http.GetAsync($"health/{check}");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException error) when (error.StatusCode is null)
        {
            return false;
        }
    }

    private void DisposeProcess()
    {
        if (_process is null)
            return;
        log($"The instance at {Peer}:\n{_process.Tail()}");
        _process.Kill();
        _process.Dispose();
    }
}
