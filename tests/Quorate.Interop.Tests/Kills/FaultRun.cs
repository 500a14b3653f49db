using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Kills, pauses and restarts three members under load, and keeps the clients' history and the final tree for the tests.</summary>
public sealed class FaultRun : IDisposable
{
    /// <summary>Longer than clients wait for a reply, so that the clients of a paused member move to another one.</summary>
    private const double PauseSeconds = 3;

    private readonly Lazy<FaultRun> _completed;
    private Ensemble _ensemble = null!;

    public FaultRun() => _completed = new(Run);

    internal History History { get; } = new();

    /// <summary>Gets the final tree of the first member.</summary>
    internal TreeSnapshot FinalTree { get; private set; } = new();

    /// <summary>Gets a description of each member whose final tree differs, or still has ephemeral nodes.</summary>
    internal List<string> FinalDifferences { get; } = [];

    /// <summary>Gets this run, after performing it once for all tests.</summary>
    internal FaultRun Completed => _completed.Value;

    public void Dispose() => _ensemble?.Dispose();

    private FaultRun Run()
    {
        _ensemble = ServerUnderTest.Start(3, new ClusterOptions { ElectionTimeoutMs = 500 });
        CreateNodes();
        LoadClient[] clients =
        [
            .. Enumerable.Range(0, 4).Select(i => new RegisterWriter(i, _ensemble, History)),
            .. Enumerable.Range(4, 3).Select(i => new Incrementer(i, _ensemble, History)),
            .. Enumerable.Range(7, 2).Select(i => new LogAppender(i, _ensemble, History)),
            .. Enumerable.Range(9, 3).Select(i => new Locker(i, _ensemble, History)),
        ];
        LoadClient.RunDuring(clients, InjectFaults);
        ReadFinalTrees();
        return this;
    }

    private void CreateNodes()
    {
        using var session = new RawSession(_ensemble.Leader().Port, 30000);
        for (int i = 0; i < 4; i++)
            session.CallOrThrow(Op.Create, Op.CreateBody($"/register-{i}", [], Acl.Open, 0));
        session.CallOrThrow(Op.Create, Op.CreateBody("/counter", "0"u8.ToArray(), Acl.Open, 0));
        session.CallOrThrow(Op.Create, Op.CreateBody("/log", [], Acl.Open, 0));
        session.Close();
    }

    private void InjectFaults()
    {
        WaitForProgress();
        Kill("leader killed", _ensemble.Leader());
        Kill("follower killed", _ensemble.Follower());
        Pause("leader paused for 3 s", _ensemble.Leader());
        Pause("follower paused for 3 s", _ensemble.Follower());
        Kill("leader and follower killed", _ensemble.Leader(), _ensemble.Follower());
        Kill("all three killed", _ensemble[2], _ensemble[0], _ensemble[1]);
        Kill("leader killed again", _ensemble.Leader());
    }

    /// <summary>Kills members. The first stays down until clients are served again, and the others restart immediately.</summary>
    private void Kill(string what, ServerProcess first, params ServerProcess[] others)
    {
        double start = History.Now;
        first.Kill();
        foreach (var member in others)
            member.Kill();
        foreach (var member in others)
            member.Start();
        RecordRecovery(what, start);
        first.Start();
        WaitUntilHealthy();
    }

    private void Pause(string what, ServerProcess member)
    {
        double start = History.Now;
        member.Pause();
        RecordRecovery(what, start);
        Wait.Until(() => History.Now > start + PauseSeconds);
        member.Resume();
        WaitUntilHealthy();
    }

    private void RecordRecovery(string what, double start)
    {
        History.IsThrottled = true;
        History.Faults.Enqueue(new(what, start, History.WaitForAcknowledgement(_ensemble)));
        WaitForProgress();
    }

    private void WaitUntilHealthy()
    {
        _ensemble.WaitUntilAllServe();
        History.IsThrottled = false;
        WaitForProgress();
    }

    private void WaitForProgress()
    {
        var (writes, grants) = (History.Registers.Count, History.Lock.Count);
        _ensemble.WaitUntil(() => History.Registers.Count >= writes + 50 && History.Lock.Count >= grants + 3, "the clients make progress");
    }

    private void ReadFinalTrees()
    {
        // The clients stop without closing their sessions, so their ephemeral nodes remain until the sessions expire.
        _ensemble.WaitUntil(() => TreeSnapshot.Read(_ensemble[0]).Ephemerals.Count == 0, "all sessions have expired", seconds: 30);
        var trees = _ensemble.Members.Select(TreeSnapshot.Read).ToList();
        FinalTree = trees[0];
        foreach (var (member, tree) in _ensemble.Members.Zip(trees))
            if (tree.Text != FinalTree.Text || tree.Ephemerals.Count > 0)
                FinalDifferences.Add($"member {member.Id} differs from member 1, or has ephemerals: {string.Join(' ', tree.Ephemerals)}");
    }
}
