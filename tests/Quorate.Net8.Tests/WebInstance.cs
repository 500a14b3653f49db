using System.Net;

namespace Quorate.Net8.Tests;

/// <summary>One process of the web application. The instances of a test share their cookies, like one browser.</summary>
internal sealed class WebInstance : IDisposable
{
    private readonly ChildProcess _process;
    private readonly HttpClient _http;

    public WebInstance(int runtime, string servers, CookieContainer cookies)
    {
        string url = $"http://127.0.0.1:{Ports.Free()}",
            configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string program = Path.Combine(Checkout.Root, $"tests/Quorate.Net8.Tests/WebApp/bin/{configuration}/net{runtime}.0/WebApp.dll");
        string host = runtime == Environment.Version.Major ? Environment.ProcessPath! : "dotnet";

        _process = ChildProcess.Start([host, program, "--urls", url, "--ConnectionStrings:quorate", servers]);
        _http = new(new HttpClientHandler { CookieContainer = cookies }) { BaseAddress = new Uri(url), Timeout = Wait.Timeout };
    }

    public Task WaitUntilListeningAsync() =>
        Wait.UntilAsync(() =>
        {
            Assert.False(_process.HasExited, _process.Error);
            return _process.Output.Contains("Application started");
        });

    /// <summary>Returns the body, or the status code if it is not 200.</summary>
    public async Task<string> GetAsync(string path, CancellationToken cancellationToken = default)
    {
        using var response = await _http.GetAsync(path, cancellationToken);
        return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync(cancellationToken) : $"{(int)response.StatusCode}";
    }

    public void Dispose()
    {
        _http.Dispose();
        _process.Dispose();
    }
}
