using System.Diagnostics;
using Quorate.Interop.Tests.Runbooks;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>Compares when sessions and TTL nodes expire on ZooKeeper and on Quorate, side by side and with the same settings.</summary>
[Collection(Exclusive.Name), Trait("Category", "Exclusive")]
public sealed class ExpiryTests(ITestOutputHelper output) : IDisposable
{
    private const int SessionCount = 12;
    private const int TickMillis = 2_000;
    private const int TimeoutMillis = 2 * TickMillis;
    private const int EphemeralFlag = 1;
    private const int TtlFlag = 5;

    private readonly List<RunbookServer> _servers = [];

    [NeedsFact(Needs.ZooKeeper)]
    public async Task Sessions_expire_after_their_timeout_and_no_later_than_on_ZooKeeper()
    {
        RunbookServer[][] ensembles = [Start(isQuorate: false), Start(isQuorate: true)];
        _servers.ForEach(static server => server.WaitUntilServing());

        long[][] delays = await Task.WhenAll(ensembles.Select(MeasureDelaysAsync));

        var (zooKeeper, quorate) = (delays[0], delays[1]);
        output.WriteLine($"milliseconds after the timeout: ZooKeeper {string.Join(' ', zooKeeper)}; Quorate {string.Join(' ', quorate)}");
        Assert.All(quorate, static delay => Assert.True(delay >= 0, $"a session expired {-delay} ms early"));
        Assert.InRange(quorate.Average(), 0, zooKeeper.Average());
    }

    [NeedsTheory(Needs.ZooKeeper)]
    [InlineData(false), InlineData(true)]
    public void A_short_TTL_does_not_wait_for_a_heartbeat(bool isQuorate)
    {
        var options = new ClusterOptions { Settings = ["znode.container.checkIntervalMs=1"] };
        using Ensemble ensemble = isQuorate ? ProcessCluster.Start(1, options) : ZooKeeperEnsemble.Start(1, options);
        using var session = new RawSession(ensemble[0].Port);
        session.CallOrThrow(Op.AddWatch, Op.PathVersion("/short", 0));

        // A busy machine delays single attempts. A server that sweeps only with its heartbeats delays at least every other one.
        Wait.Until(() => IsPrompt() && IsPrompt() && IsPrompt(), "three nodes in a row last less than twice their TTL");

        bool IsPrompt()
        {
            session.CallOrThrow(Op.CreateTtl, Op.CreateTtlBody("/short", [], Acl.Open, TtlFlag, 10));
            var lifetime = Stopwatch.StartNew();
            session.Read(-1);
            return lifetime.ElapsedMilliseconds < 20;
        }
    }

    public void Dispose() => _servers.ForEach(static server => server.Dispose());

    /// <summary>Spreads the sessions over the members and over one tick, because ZooKeeper rounds each expiry up to a tick.</summary>
    private static async Task<long[]> MeasureDelaysAsync(RunbookServer[] ensemble)
    {
        List<Task<long>> delays = [];
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(TickMillis / SessionCount));
        foreach (int index in Enumerable.Range(0, SessionCount))
        {
            await pace.WaitForNextTickAsync();
            delays.Add(
                Task.Factory.StartNew(
                    () => MeasureDelay(ensemble[index % ensemble.Length].Port, $"/owner{index}", closesSocket: index % 2 == 0),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            );
        }
        return await Task.WhenAll(delays);
    }

    private static long MeasureDelay(int port, string path, bool closesSocket)
    {
        using var observer = new RawSession(port, 20 * TickMillis) { PingsIfLate = true };
        using var owner = new RawSession(port, TimeoutMillis) { PingsIfLate = true };
        owner.CallOrThrow(Op.Create, Op.CreateBody(path, [], Acl.Open, EphemeralFlag));
        observer.CallOrThrow(Op.Exists, Op.PathWatch(path, true));
        var silence = Stopwatch.StartNew();
        owner.CallOrThrow(Op.Ping, []);
        if (closesSocket)
            owner.Connection.Dispose();
        observer.Read(-1, seconds: 30);
        return silence.ElapsedMilliseconds - TimeoutMillis;
    }

    private RunbookServer[] Start(bool isQuorate)
    {
        RunbookServer[] ensemble = [new(1, isQuorate), new(2, isQuorate), new(3, isQuorate)];
        _servers.AddRange(ensemble);
        foreach (var server in ensemble)
        {
            server.Listed = ensemble;
            server.Start();
        }
        return ensemble;
    }
}
