using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Quorate.Commands;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Runs embedded members with short sessions in a temporary directory, and collects their logs.</summary>
internal sealed class TestMembers : ILogger, IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);
    private readonly TemporaryDirectory _directory = new();
    private readonly List<QuorateMember> _members = [];

    public ConcurrentQueue<string> Lines { get; } = [];

    public string PathOf(string name) => Path.Join(_directory.Path, name);

    public static string ListOf(params int[] ids) => string.Join(',', ids.Select(static id => $"{id}=127.0.0.1:{PortClaims.Claim(1)}"));

    public QuorateOptions Options(string data, int id = 1, string members = "") =>
        new()
        {
            Id = id,
            Members = members,
            Data = PathOf(data),
            ZooKeeper = "127.0.0.1:0",
            MinSessionTimeout = 2_000,
            MaxSessionTimeout = 2_000,
            SegmentBytes = 32 * 1024 * 1024,
        };

    public QuorateMember Start(QuorateOptions options)
    {
        var member = new QuorateMember(options, this);
        _members.Add(member);
        member.AddPrimitive("once", new Once());
        member.Start();
        return member;
    }

    public async Task<QuorateClient> ConnectAsync(QuorateMember member)
    {
        await UntilAsync(() => member.IsReady);
        return QuorateClient.Create(member.ZooKeeper);
    }

    public Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (var clock = System.Diagnostics.Stopwatch.StartNew(); !await condition(); await Task.Delay(50))
            if (clock.Elapsed > s_timeout)
                Assert.Fail("Timed out. The log ends:\n" + string.Join('\n', Lines.TakeLast(30)));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask()));
        _directory.Dispose();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Lines.Enqueue(formatter(state, exception));

    /// <summary>Answers true only to the first request for a key.</summary>
    private sealed class Once : CustomPrimitive<string, bool>
    {
        public override bool Answer(string request, CustomRows rows)
        {
            bool isNew = rows.Get<string>(request) is null;
            rows.Set(request, "seen");
            return isNew;
        }
    }
}
