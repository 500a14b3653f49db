using System.Net.Http.Json;
using System.Text.Json;

namespace Quorate.Upgrade.Tests;

/// <summary>The addresses and the disk of one <c>quorate serve --join</c>, and the process that currently uses them.</summary>
internal sealed class JoiningInstance(Action<string> log) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{FreeAddress()}") };
    private ChildProcess? _process;

    public string Peer { get; } = FreeAddress();

    public string Address { get; } = FreeAddress();

    public ChildProcess Process => _process ?? throw new InvalidOperationException($"The instance at {Peer} has not been started.");

    public void Start(string program, IEnumerable<string> arguments)
    {
        DisposeProcess();
        string[] own =
        [
            "--data",
            _directory.PathOf("data"),
            "--peer",
            Peer,
            "--zookeeper",
            Address,
            "--http",
            _http.BaseAddress!.Authority,
        ];
        _process = ChildProcess.Start([program, "serve", .. own, .. arguments], OldProcesses.Options);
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

    private async Task<bool> PassesAsync(string check)
    {
        Assert.False(Process.HasExited, $"The instance at {Peer} has exited.");
        try
        {
            using var response = await _http.GetAsync($"health/{check}");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException error) when (error.HttpRequestError == HttpRequestError.ConnectionError)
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
