using System.Runtime.CompilerServices;
using Quorate.Simulation;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;

namespace Quorate.Growth.Tests.Harness;

/// <summary>Runs members and their clients in steps of simulated time. As at a busy member, one turn reads all that has arrived.</summary>
internal sealed class GrowthCluster
{
    private const long StepMicros = 250;
    private const long TimeoutMicros = 60_000_000;
    private const int QuietSteps = 40;

    private readonly Schedule _schedule = new();
    private readonly GrowthMember[] _members;

    public GrowthCluster(GrowthCase growthCase)
    {
        var fabric = new SimFabric(_schedule, seed: 1, new Trace(null))
        {
            Usual = new(50, 1),
            Chop = 0,
            WindowBytes = 4 * 1024 * 1024,
        };
        _members = [.. Enumerable.Range(0, growthCase.Members).Select(_ => new GrowthMember(fabric, growthCase))];
        if (growthCase.Protocol == "pbft")
            GrowthKeys.Give(_members, _schedule);
        ClientNetwork = fabric.AddMachine(static () => { });
        _schedule.RunFor(1_000_000);
        foreach (var member in _members)
            member.Start(Now);
        AwaitLeader();
        Until(() => _members.All(static m => m.Member.Rules.Level == RulesLevel.Latest));
    }

    /// <summary>Occurs twice per simulated second, for the clients that must keep a short session alive.</summary>
    public event Action? KeepAliveDue;

    public IReadOnlyList<GrowthMember> Members => _members;
    public GrowthMember Leader => _members.Single(static member => member.IsLeading);
    public GrowthMember Follower => _members.First(static member => member is { IsServing: true, IsLeading: false });
    public SimNetwork ClientNetwork { get; }
    public long Work => _members.Sum(static member => member.Work);

    /// <summary>Gets or sets the number of requests of all clients that await their response.</summary>
    public int OpenCalls { get; set; }

    /// <summary>Gets the names of the operations that the clients have sent.</summary>
    public HashSet<string> Sent { get; } = [];

    private Instant Now => new(_schedule.NowMicros, 1_700_000_000_000 + _schedule.NowMicros / 1_000);

    public void Until(Func<bool> isReached, [CallerArgumentExpression(nameof(isReached))] string condition = "")
    {
        for (long deadline = _schedule.NowMicros + TimeoutMicros; !isReached(); Step())
            if (_schedule.NowMicros > deadline)
                Assert.Fail(
                    $"This never became true: {condition}. {string.Join(' ', _members.SelectMany(static m => m.Warnings.Take(3)))}"
                );
    }

    public void Run(int millis)
    {
        long end = _schedule.NowMicros + millis * 1_000L;
        Until(() => _schedule.NowMicros >= end);
    }

    public void AwaitResponses() => Until(() => OpenCalls == 0);

    /// <summary>Runs until the members have finished the work that they had postponed.</summary>
    public void Settle()
    {
        int quiet = 0;
        for (long deadline = _schedule.NowMicros + TimeoutMicros; quiet < QuietSteps; quiet = Step() ? 0 : quiet + 1)
            Assert.True(_schedule.NowMicros < deadline, "A member never stops working.");
    }

    /// <summary>Kills the leader, and waits until the other members serve again.</summary>
    public void FailOver()
    {
        Leader.Kill();
        AwaitLeader();
    }

    /// <summary>Stops a member as SIGTERM does, and waits until the other members serve.</summary>
    public void Stop(GrowthMember member)
    {
        member.Member.Retire();
        Until(() => WakeUnless(member, member.Member.Retired));
        member.Member.BeginClose();
        Until(() => WakeUnless(member, member.Member.Closed));
        member.Kill();
        AwaitLeader();
    }

    public void Start(GrowthMember member)
    {
        member.Start(Now);
        AwaitLeader();
    }

    private static bool WakeUnless(GrowthMember member, bool isDone)
    {
        if (!isDone)
            member.Wake();
        return isDone;
    }

    private void AwaitLeader() =>
        Until(() => _members.Count(static m => m.IsLeading) == 1 && _members.All(static m => m.IsServing || !m.IsRunning));

    /// <returns>Whether a member is busy.</returns>
    private bool Step()
    {
        if (_schedule.NowMicros % 500_000 == 0)
            KeepAliveDue?.Invoke();
        ClientNetwork.Collect();
        _schedule.RunFor(StepMicros);
        bool isBusy = false;
        foreach (var member in _members)
            isBusy |= member.Step(Now);
        ClientNetwork.Dispatch();
        return isBusy;
    }
}
