using Quorate.Runtime;
using Quorate.Runtime.Joining;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Scale;

namespace Quorate.Simulation.Joining;

/// <summary>
/// Draws single actions of orchestrators, operators and faults, while <see cref="RivalChecker"/> and <see cref="StopChecker"/> watch. Each
/// seed omits some kinds of action, so that the others meet more often. At the end, one cluster must serve again.
/// </summary>
internal sealed class FleetWorld
{
    private const long Second = 1_000_000;
    private const int MaxRunning = 7;

    /// <summary>The share of <see cref="SimOptions.FaultMicros"/> that stands for one action.</summary>
    private const long MicrosPerAction = 125_000;

    private readonly long _actions;
    private readonly FleetNotices _notices;
    private readonly RivalChecker _rivals;
    private readonly StopChecker _stops;
    private readonly bool _isAboutStops;
    private ScaleWriter? _writer;

    public FleetWorld(ulong seed, SimOptions options)
    {
        _isAboutStops = seed % 3 == 0;
        var trace = new Trace(options.Line) { Timeline = options.Timeline };
        Fleet = new Fleet(options.Protocol, seed, isDisposable: seed % 12 is 0 or 3 or 6 or 7, trace) { AllowsSecondCluster = true };
        int voters = Fleet.Below(3) < (_isAboutStops ? 3 : 1) ? 3 : 1;
        Fleet.Settings = Fleet.Settings with
        {
            Voters = voters,
            MaxMembers = voters + (int)Fleet.Below(2),
            LeaveTimeoutMicros = 4 * Second,
        };
        Faults = new FleetFaults(Fleet);
        _notices = new FleetNotices(Fleet) { IsShared = Fleet.Below(3) > 0 };
        _rivals = new RivalChecker(Fleet, Faults, _notices);
        _stops = new StopChecker(Fleet, Faults);
        _actions = Math.Max(1, options.FaultMicros / MicrosPerAction);
    }

    public Fleet Fleet { get; }

    public FleetFaults Faults { get; }

    public long Operations => _writer?.Operations ?? 0;

    private ulong[] Clusters => [.. Fleet.Members.Select(static m => m.Member.ClusterId).Where(static id => id != 0).Distinct()];

    public void Run()
    {
        Fleet.Watch(_notices.Write, _rivals.Check, _stops.Check);
        Fleet.AddReady(Fleet.Settings.Voters + (int)Fleet.Below(2));
        ulong first = Fleet.Leader!.Member.ClusterId;
        _writer = Fleet.NewLedger(first);
        (_stops.Writer, _stops.FirstCluster) = (_writer, first);
        _writer.Add(0);
        Faults.Phase = FaultPhase.Membership;
        Action[] usual = [Add, Start, Start, Crash, Faults.Heal, Separate];
        Action[] own = _isAboutStops
            ? [Add, Drain, Stop, Stop, StopCluster, StopCluster, Suspend]
            :
            [
                Restore,
                Restore,
                Recover,
                FormAnother,
                CrashCluster,
                CrashCluster,
                Start,
                SplitDiscovery,
                Slow,
                Retire,
                Stop,
                LeaveOneWitness,
            ];
        Action[] actions = [Start, .. usual.Concat(own).Where(_ => Fleet.Below(4) > 0)];
        for (int i = 0; i < _actions; i++)
        {
            Fleet.Any(actions)!();
            Fleet.Run(Fleet.Below(Fleet.Any<long>([Second / 10, 3 * Second, 3 * Second, (_isAboutStops ? 8 : 40) * Second])));
        }
        Faults.Phase = FaultPhase.Recovery;
        if (Repair() != first)
            return;
        _writer.Audit();
        Fleet.Until(() => _writer.IsCurrent, "all acknowledged writes were read");
    }

    private void Add()
    {
        if (Fleet.Running.Length < MaxRunning)
            Fleet.Add();
    }

    /// <summary>Starts one or all of the instances that are down. The backup directory may be slow to respond.</summary>
    private void Start()
    {
        SimInstance[] down = [.. Fleet.All.Where(static instance => !instance.Alive)];
        int count = Math.Min(Fleet.Below(3) == 0 ? 1 : down.Length, MaxRunning - Fleet.Running.Length);
        _notices.WithSlowFirstRead(Fleet.Below(2) == 0, () =>
            Array.ForEach([.. down.OrderBy(_ => Fleet.Below(100)).Take(count)], static i => i.Start())
        );
    }

    private void Crash() => With(Fleet.Any(Fleet.Running), Faults.Crash);

    private void CrashCluster() => Array.ForEach(Fleet.MembersOf(Fleet.Any(Clusters)), Faults.Crash);

    private void Drain() => With(Fleet.Any(Fleet.Running), static instance => instance.Drain());

    private void Stop() => With(Fleet.Any(Fleet.Running), static instance => instance.Stop());

    /// <summary>Stops all members, and possibly the other instances. Some applications take their time.</summary>
    private void StopCluster()
    {
        Faults.Count(FaultKind.RollingRestart);
        foreach (var instance in Fleet.Below(3) == 0 ? Fleet.Members : Fleet.Running)
        {
            if (!instance.IsStopping && Fleet.Below(4) == 0)
                instance.Drain();
            else
                instance.Stop();
        }
    }

    private void Suspend() =>
        With(Fleet.Any(Fleet.Running), static i => i.Send(i.Lifecycle.IsSuspended ? LifecycleInput.Resume : LifecycleInput.Suspend));

    private void Separate()
    {
        var side = AnySide();
        Faults.Hide(side, [.. Fleet.All.Except(side)]);
    }

    /// <summary>Lets only one member of the newest cluster reach the other instances. It may restart after it has met them.</summary>
    private void LeaveOneWitness()
    {
        if (Clusters.Length == 1)
            FormAnother();
        Fleet.Run(Fleet.Below(10 * Second));
        if (Fleet.Members is not [.., var witness])
            return;
        var cluster = Fleet.MembersOf(witness.Member.ClusterId);
        Faults.Heal();
        Faults.Drop([.. cluster.Except([witness])], [.. Fleet.All.Except(cluster)]);
        Fleet.Run(Fleet.Below(10 * Second));
        if (!witness.Alive || Fleet.Below(3) == 0)
            return;
        Faults.Crash(witness);
        witness.Start();
        Fleet.Run(Fleet.Below(40 * Second));
    }

    private void SplitDiscovery() => Faults.SplitDiscovery(AnySide());

    private void Slow() => Faults.Slow(Fleet.Below(2) == 0);

    /// <summary>Starts enough instances for a cluster where DNS hides the others from them.</summary>
    private void FormAnother()
    {
        if (Fleet.Running.Length + Fleet.Settings.Voters > MaxRunning)
            return;
        Faults.SplitDiscovery([.. Fleet.All]);
        Fleet.AddMany(Fleet.Settings.Voters);
    }

    /// <summary>Restores a copy at a new address. Its source may be lost first, or hidden from it.</summary>
    private void Restore()
    {
        if (Fleet.Running.Length >= MaxRunning || AnySource() is not { } source)
            return;
        var (old, lost) = (Fleet.All.ToArray(), source.Instance!.Clusters.Sighting!);
        long fate = Fleet.Below(3);
        if (fate == 0)
            Array.ForEach(Fleet.MembersOf(lost.Cluster), Faults.Crash);
        var restored = Fleet.Restore(source);
        if (fate == 1)
            Faults.Hide([restored], old);
        Confirm(restored, lost);
    }

    /// <summary>Recovers a cluster from one member after the loss of the others.</summary>
    private void Recover()
    {
        if (AnySource() is not { } survivor)
            return;
        var lost = survivor.Instance!.Clusters.Sighting!;
        Array.ForEach([.. Fleet.MembersOf(lost.Cluster).Except([survivor])], Faults.Crash);
        Fleet.Recover(survivor);
        Confirm(survivor, lost);
    }

    /// <summary>Lets the operator name the former cluster as gone, or not.</summary>
    private void Confirm(SimInstance created, ClusterSighting lost)
    {
        Faults.Count(FaultKind.OlderCopy);
        var clusters = created.Instance!.Clusters;
        if (Fleet.Below(2) == 0)
            clusters.Remember(clusters.Sighting! with { IsConfirmed = true, GivenUp = lost.Lineage });
        clusters.Save();
    }

    private void Retire()
    {
        if (AnySource() is { } kept)
            RetireAllBut(kept);
    }

    private void RetireAllBut(SimInstance kept)
    {
        var sighting = kept.Instance!.Clusters.Sighting!;
        foreach (ulong cluster in _rivals.Clusters.Where(id => id != sighting.Cluster).ToArray())
        {
            _rivals.OnRetired(cluster);
            Fleet.Retire(cluster, sighting);
        }
    }

    /// <summary>Ends all faults, and keeps one cluster that has a quorum of its disks. Returns that cluster, or 0.</summary>
    private ulong Repair()
    {
        Faults.Heal();
        Faults.Slow(false);
        Fleet.Stop([.. Fleet.Running.Where(static instance => instance.IsStopping)]);
        Array.ForEach(Fleet.Running, static instance => instance.Send(LifecycleInput.Resume));
        Array.ForEach([.. Fleet.All.Where(static instance => !instance.Alive)], static instance => instance.Start());
        Fleet.Run(5 * Second);
        if (Array.Find(Fleet.Members, HasQuorum) is not { } kept)
            return 0;
        ulong cluster = kept.Member.ClusterId;
        RetireAllBut(kept);
        Fleet.Until(() => Array.Exists(Fleet.MembersOf(cluster), static m => m.Serves), "the chosen cluster serves", 120 * Second);
        return cluster;

        static bool HasQuorum(SimInstance m) => m.Instance!.CreateCard().Member is { HasLog: true, HasQuorum: true };
    }

    /// <summary>Chooses a member from whose disk a cluster can be created.</summary>
    private SimInstance? AnySource() => Fleet.Any(Array.FindAll(Fleet.Members, static m => m.Member.HasCaughtUp && !m.IsStopping));

    private SimInstance[] AnySide() =>
        Fleet.Below(3) == 0 ? [.. Fleet.All.Where(_ => Fleet.Below(2) == 0)] : Fleet.MembersOf(Fleet.Any(Clusters));

    private static void With(SimInstance? instance, Action<SimInstance> act)
    {
        if (instance is not null)
            act(instance);
    }
}
