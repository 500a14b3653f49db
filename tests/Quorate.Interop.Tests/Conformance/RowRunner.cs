using System.Collections.Concurrent;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>Runs the rows on Quorate or on ZooKeeper, and caches their transcripts. Servers start when a row first needs them.</summary>
/// <remarks>Rows that wait or do not use the shared server start immediately, and run in the background.</remarks>
internal sealed class RowRunner : IDisposable
{
    private readonly ConcurrentDictionary<string, Task<Transcript>> _done = new();
    private readonly Lazy<Ensemble> _shared,
        _slow,
        _quorum;
    private readonly bool _zookeeper;
    private readonly Lock _one = new();

    public RowRunner(bool zookeeper)
    {
        _zookeeper = zookeeper;
        _shared = new(() => Start(1, new ClusterOptions { Settings = ["enforceQuota=true"] }));
        _slow = new(() => Start(1, new ClusterOptions { TickTime = 1000, Settings = ["znode.container.checkIntervalMs=1000"] }));
        _quorum = new(() => Start(3));
        foreach (var row in Rows.All.Where(r => r.ServerKind == ServerKind.Slow))
            _done[row.Id] = Background(() => Run(row, _slow.Value));
        RunInTurn(ServerKind.Own, RunAlone);
        RunInTurn(ServerKind.Quorum, row => Run(row, _quorum.Value));
    }

    public Transcript Of(Row row)
    {
        if (row.ServerKind is ServerKind.Slow or ServerKind.Own or ServerKind.Quorum)
            return _done[row.Id].GetAwaiter().GetResult();
        lock (_one)
        {
            if (!_shared.IsValueCreated)
                foreach (var fresh in Rows.All.Where(r => r.ServerKind == ServerKind.Fresh))
                    _done[fresh.Id] = Task.FromResult(Run(fresh, _shared.Value));
            return _done.GetOrAdd(row.Id, _ => Task.FromResult(Run(row, _shared.Value))).Result;
        }
    }

    public void Dispose()
    {
        foreach (var e in new[] { _shared, _slow, _quorum })
            if (e.IsValueCreated)
                e.Value.Dispose();
    }

    /// <summary>Starts servers with ZooKeeper's range of session timeouts, which the rows observe.</summary>
    private Ensemble Start(int count, ClusterOptions? options = null)
    {
        options = (options ?? new ClusterOptions()) with { SuperUser = true, ElectionTimeoutMs = count > 1 ? 500 : null };
        return _zookeeper ? ZooKeeperEnsemble.Start(count, options) : ProcessCluster.Start(count, options);
    }

    private static Task<T> Background<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs the rows of one kind in the background, one after another.</summary>
    private void RunInTurn(ServerKind kind, Func<Row, Transcript> run)
    {
        var previous = Task.CompletedTask;
        foreach (var row in Rows.All.Where(r => r.ServerKind == kind))
            previous = _done[row.Id] = previous.ContinueWith(
                _ => run(row),
                CancellationToken.None,
                TaskContinuationOptions.LongRunning,
                TaskScheduler.Default
            );
    }

    private Transcript RunAlone(Row row)
    {
        try
        {
            using var e = Start(1, row.Options);
            return Run(row, e);
        }
        catch (InvalidOperationException x)
        {
            // A test waits for this transcript, so a server that does not start must fail the row.
            var t = new Transcript();
            t.Failures.Add("no server for this row: " + x.Message);
            return t;
        }
    }

    private static Transcript Run(Row row, Ensemble e)
    {
        Transcript? t = null;
        try
        {
            using var context = new RowContext(row, e);
            t = context.Transcript;
            row.Script(context);
        }
        catch (Exception x)
        {
            // Record the failure for this row's test, so that the other rows still run.
            t ??= new Transcript();
            t.Failures.Add(
                "the row ended early: " + x.GetType().Name + ": " + x.Message + (e.Members.All(m => m.IsRunning) ? "" : "\n" + e.Output())
            );
        }
        return t;
    }
}

public sealed class RowRunners : IDisposable
{
    private readonly Lazy<RowRunner> _zookeeper = new(() => new RowRunner(true));
    private readonly Lazy<RowRunner> _quorate = new(() => new RowRunner(false));

    public RowRunners()
    {
        // Start both immediately, so that their slow rows overlap.
        _ = _quorate.Value;
        if (Prerequisites.FindMissing(Needs.ZooKeeper) is null)
            _ = _zookeeper.Value;
    }

    internal RowRunner ZooKeeper => _zookeeper.Value;
    internal RowRunner Quorate => _quorate.Value;

    public void Dispose()
    {
        if (_zookeeper.IsValueCreated)
            _zookeeper.Value.Dispose();
        if (_quorate.IsValueCreated)
            _quorate.Value.Dispose();
    }
}
