using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Integrations.Tests.Services;

/// <summary>Plays an instance on a socket. The caller's clock advances only when a test advances it.</summary>
public sealed class ResponseBodyTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Chunked = "Transfer-Encoding: chunked\r\n\r\n";
    private const string Unfinished = Chunked + "1\r\na\r\n";
    private const string Ending = "1\r\nb\r\n0\r\nChecksum: 7\r\n\r\n";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));
    private readonly FakeTimeProvider _time = new();
    private readonly QuorateClient _client;
    private readonly ServiceHosts _hosts;
    private IHttpClientFactory _clients = null!;

    public ResponseBodyTests()
    {
        _client = QuorateInMemory.Start(out string address);
        _hosts = new(address);
    }

    public async Task InitializeAsync()
    {
        _listener.Start();
        string url = $"http://{_listener.LocalEndpoint}";
        await _hosts.StartOrdersAsync("ServiceRegistration:Address=" + url);
        var caller = await _hosts.StartAsync(s =>
            s.AddSingleton<TimeProvider>(_time)
                .AddQuorateServiceEndpointProvider()
                .AddHttpClient("retrying")
                .AddStandardResilienceHandler(static o =>
                {
                    o.Retry.Delay = TimeSpan.Zero;
                    o.AttemptTimeout.Timeout = o.TotalRequestTimeout.Timeout = TimeSpan.FromHours(10);
                    o.CircuitBreaker.SamplingDuration = TimeSpan.FromHours(20);
                })
        );
        await caller.ExpectAsync([url]);
        _clients = caller.Services.GetRequiredService<IHttpClientFactory>();
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        _limit.Dispose();
        await _hosts.DisposeAsync();
        await _client.DisposeAsync();
    }

    [Theory, InlineData("GET", Unfinished), InlineData("PUT", "Content-Length: 2\r\n\r\na")]
    public async Task A_response_that_breaks_off_is_retried(string method, string beginning)
    {
        var call = CallAsync(method);
        await (await AnswerAsync(beginning)).DisposeAsync();
        var retry = AnswerAsync("Content-Type: text/csv\r\n" + Unfinished + Ending);

        using var response = await call;
        Assert.Equal("ab", await response.Content.ReadAsStringAsync(_limit.Token));
        Assert.Equal("text/csv", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal(["7"], response.TrailingHeaders.GetValues("Checksum"));
        await (await retry).DisposeAsync();
    }

    [Theory]
    [InlineData("GET", "retrying", 200, "Content-Type: text/event-stream\r\n" + Unfinished)]
    [InlineData("GET", "retrying", 200, "Content-Type: application/x-ndjson\r\n" + Unfinished)]
    [InlineData("GET", "retrying", 200, "Content-Length: 5000000\r\n\r\na")]
    [InlineData("GET", "retrying", 101, "Connection: Upgrade\r\nUpgrade: websocket\r\n\r\na")]
    [InlineData("POST", "retrying", 200, Unfinished)]
    [InlineData("GET", "plain", 200, Unfinished)]
    public async Task Other_responses_are_not_delayed(string method, string client, int status, string beginning)
    {
        var call = CallAsync(method, client);
        await using var connection = await AnswerAsync(beginning, status);

        using var response = await call;
        Assert.Equal('a', (await response.Content.ReadAsStreamAsync()).ReadByte());
    }

    [Theory, InlineData(1), InlineData(700_000)]
    public async Task A_slow_or_long_body_continues_as_a_stream(int numbers)
    {
        string text = string.Join(' ', Enumerable.Range(0, numbers));
        var call = CallAsync();
        var answer = AnswerAsync($"{Chunked}{text.Length:x}\r\n{text}\r\n");
        using var response = await (numbers == 1 ? AdvanceUntilAsync(call) : call);

        var body = response.Content.ReadAsStringAsync(_limit.Token);
        await using var connection = await answer;
        await connection.WriteAsync(Encoding.ASCII.GetBytes(Ending));
        Assert.Equal(text + "b", await body);
    }

    [Fact]
    public async Task Disposing_of_an_unfinished_response_closes_its_connection()
    {
        var call = CallAsync();
        await using var connection = await AnswerAsync(Unfinished);
        using (var response = await AdvanceUntilAsync(call))
            Assert.Equal('a', (await response.Content.ReadAsStreamAsync()).ReadByte());

        await Wait.UntilAsync(() => connection.Socket.Poll(0, SelectMode.SelectRead));
    }

    private async Task<HttpResponseMessage> CallAsync(string method = "GET", string client = "retrying")
    {
        using var request = new HttpRequestMessage(new(method), "http://orders");
        return await _clients.CreateClient(client).SendAsync(request, HttpCompletionOption.ResponseHeadersRead, _limit.Token);
    }

    private async Task<HttpResponseMessage> AdvanceUntilAsync(Task<HttpResponseMessage> call)
    {
        await Wait.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return call.IsCompleted;
        });
        return await call;
    }

    /// <summary>Answers the next request, and skips probes, which send nothing.</summary>
    private async Task<NetworkStream> AnswerAsync(string text, int status = 200)
    {
        while (true)
        {
            var connection = new NetworkStream(await _listener.AcceptSocketAsync(_limit.Token), ownsSocket: true);
            if (await connection.ReadAsync(new byte[4096], _limit.Token) > 0)
            {
                await connection.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} OK\r\n{text}"), _limit.Token);
                return connection;
            }
            await connection.DisposeAsync();
        }
    }
}
