using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Http;
using Quorate.Commands;
using Quorate.Http;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Http;

/// <summary>Real members on real ports in this process, which keep nothing: three of them serve within a second.</summary>
internal sealed class MembersInProcess : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<HttpServer> _sides = [];
    private readonly int _http;
    private readonly ILogger _logger;

    /// <param name="count">How many.</param>
    /// <param name="logger">Hears of all of them.</param>
    public MembersInProcess(int count, ILogger? logger = null)
    {
        _logger = logger ?? NullLogger.Instance;
        var (zookeeper, peer, http) = LocalCluster.FreePorts(count);
        _http = http;
        string list = string.Join(',', Enumerable.Range(0, count).Select(i => $"{i + 1}={LocalCluster.Loopback(peer + i)}"));
        All = [.. Enumerable.Range(0, count).Select(i => Make(i + 1, list, LocalCluster.Loopback(zookeeper + i)))];
    }

    public IReadOnlyList<QuorateMember> All { get; }

    public string HttpOf(int index) => LocalCluster.Loopback(_http + index);

    public async Task StartAsync()
    {
        foreach (var member in All)
            member.Start();
        foreach (var member in All)
            await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
    }

    /// <summary>As `quorate serve` answers.</summary>
    public async Task<HttpServer> AnswerAsync(int index)
    {
        var address = Address.Parse(HttpOf(index), out _)!.Value;
        var side = await HttpServer.StartAsync(
            new Quorate.Http.HttpEndpoint(false, address, ""),
            new PlainRouter(MemberHttp.RoutesOf(All[index])).AnswerAsync
        );
        _sides.Add(side);
        return side;
    }

    /// <summary>Waits until a member says so of itself and of the others.</summary>
    public async Task<MemberStatus> WaitForAsync(int index, Func<MemberStatus, bool> condition)
    {
        for (long start = Stopwatch.GetTimestamp(); ; await Task.Delay(20))
        {
            var status = await All[index].StatusAsync();
            if (condition(status))
                return status;
            Assert.True(Stopwatch.GetElapsedTime(start).TotalSeconds < 60, $"not within 60 s; member {index + 1} says: {status.Summary}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var side in _sides)
            await side.DisposeAsync();
        foreach (var member in All)
            await member.DisposeAsync();
        _directory.Dispose();
    }

    private QuorateMember Make(int id, string list, string zookeeper) =>
        new(
            new QuorateOptions
            {
                Id = id,
                Members = list,
                Storage = "memory",
                Data = Path.Combine(_directory.Path, $"{id}"),
                ZooKeeper = zookeeper,
            },
            _logger
        );
}
