using Quorate.Simulation.Faults;
using Quorate.Simulation.Scale;

namespace Quorate.Simulation.Joining;

/// <summary>
/// Forms a cluster of identical instances under faults, and takes it through deployments, outages and meetings with other clusters. It
/// checks the invariants of joining.md §1, and that every acknowledged write remains.
/// </summary>
internal sealed class JoiningWorld
{
    private const long Second = 1_000_000;
    private const int Voters = 3;

    /// <summary>The share of <see cref="SimOptions.FaultMicros"/> that stands for one episode.</summary>
    private const long MicrosPerEpisode = 3 * Second / 2;

    private readonly long _episodes;
    private readonly NamesakeEpisodes _namesakes;
    private ScaleWriter? _writer;

    public JoiningWorld(ulong seed, SimOptions options)
    {
        Fleet = new Fleet(options.Protocol, seed, isDisposable: seed % 2 == 0, new Trace(options.Line) { Timeline = options.Timeline });
        Fleet.Settings = Fleet.Settings with { MaxMembers = Voters + (int)Fleet.Below(2) };
        Faults = new FleetFaults(Fleet);
        _namesakes = new NamesakeEpisodes(Fleet, Faults);
        _episodes = Math.Max(1, options.FaultMicros / MicrosPerEpisode);
    }

    public Fleet Fleet { get; }

    public FleetFaults Faults { get; }

    public long Operations => _writer?.Operations ?? 0;

    public void Run()
    {
        Form();
        StartWriter();
        Faults.Phase = FaultPhase.Membership;
        Action[] episodes =
        [
            Deploy,
            FailDuringDeployment,
            CutOffStandbys,
            CutOffNewcomers,
            LoseAllMembers,
            _namesakes.RehearseRestore,
            _namesakes.MeetSecondCluster,
        ];
        for (int i = 0; i < _episodes; i++)
        {
            episodes[Fleet.Below(episodes.Length)]();
            Settle();
            Audit();
        }
        Faults.Phase = FaultPhase.Recovery;
        if (Fleet.Below(6) == 0)
            _namesakes.ReturnAfterRestore();
    }

    private void Form()
    {
        var first = Fleet.AddMany(Voters + (int)Fleet.Below(4));
        Fleet.Run(Fleet.Below(Second));
        int border = (int)Fleet.Below(first.Length);
        Faults.Drop(first[..border], first[border..]);
        var victim = Any(first);
        Faults.Crash(victim);
        Faults.KeepStaleAddresses();
        Fleet.Run(Fleet.Below(3) == 0 ? Fleet.Below(20 * Second) : Fleet.Below(Second));
        victim.Start();
        Settle();
    }

    private void StartWriter()
    {
        ulong cluster = Fleet.Leader!.Member.ClusterId;
        if (Fleet.Below(3) == 0)
            Fleet.CreateGroup(Fleet.Protocol, partitions: 1);
        _writer = Fleet.NewLedger(cluster);
        foreach (int partition in (Fleet.Group?.Partitions.Select(static p => p.Number) ?? []).Prepend(0))
            _writer.Add(partition);
        Audit();
    }

    /// <summary>Replaces every member as an orchestrator does, which waits only for readiness.</summary>
    private void Deploy()
    {
        Faults.Count(FaultKind.RollingRestart);
        long order = Fleet.Below(3);
        foreach (var old in Fleet.Members)
        {
            if (order == 0)
                Fleet.AddReady(1);
            Fleet.Stop(old);
            if (order == 1)
                Fleet.AddReady(1);
            if (order != 2)
                continue;
            old.Disk = new SimDisk((ulong)Fleet.Below(long.MaxValue));
            old.Start();
            Fleet.Until(() => old.IsReady, "the successor at the same address is ready");
        }
    }

    private void FailDuringDeployment()
    {
        var departing = Any(Fleet.Members);
        Fleet.AddReady(1);
        departing.Stop();
        Fleet.Run(Fleet.Below(2 * Second));
        var victim = Any(Fleet.Running);
        if (Fleet.Below(2) == 0)
            Faults.Hide([victim], [.. Fleet.Running.Except([victim])]);
        else
            Faults.Crash(victim);
        Fleet.Run(Fleet.Below(12 * Second));
        if (!victim.Alive)
            victim.Start();
    }

    private void CutOffStandbys()
    {
        var standbys = AddStandbys(Voters);
        Faults.Hide(Fleet.Members, standbys);
        foreach (var standby in standbys.Where(_ => Fleet.Below(3) > 0))
        {
            Faults.Crash(standby);
            standby.Start();
        }
        Fleet.Run(Fleet.Below(40 * Second));
    }

    private void CutOffNewcomers()
    {
        Faults.Drop(Fleet.Running, Fleet.AddMany(Voters));
        Fleet.Run(Fleet.Below(25 * Second));
    }

    /// <summary>The only witness is replaced too. The members' disks then return, each at the address of another.</summary>
    private void LoseAllMembers()
    {
        var witnesses = AddStandbys(1);
        var members = Fleet.Members;
        Array.ForEach(members, Faults.Crash);
        Fleet.AddMany(Voters);
        Fleet.Run(2 * Second + Fleet.Below(10 * Second));
        Fleet.Stop(witnesses);
        Fleet.Run(Fleet.Below(40 * Second));
        var disks = Array.ConvertAll(members, static member => member.Disk);
        long shift = Fleet.Below(members.Length);
        for (int i = 0; i < members.Length; i++)
        {
            members[i].Disk = disks[(i + shift) % members.Length];
            members[i].Start();
        }
    }

    private SimInstance[] AddStandbys(int count)
    {
        Fleet.AddReady(Math.Max(0, Math.Max(Fleet.Members.Length, Fleet.Settings.MaxMembers) + count - Fleet.Running.Length));
        return [.. Fleet.Running.Except(Fleet.Members)];
    }

    private void Settle()
    {
        Faults.Heal();
        Fleet.Until(
            () =>
                Array.TrueForAll(Fleet.Running, static instance => instance is { IsReady: true, IsStopping: false })
                && (Fleet.Voters.Length, Fleet.Configuration.VoterCount) == (Voters, Voters)
                && Fleet.Members.Length == Fleet.Configuration.Members.Length
                && Fleet.Group?.Partitions.All(static p => p.Present.VoterCount == Voters && !p.IsMoving) != false,
            "the cluster has settled",
            120 * Second
        );
    }

    private void Audit()
    {
        _writer!.Audit();
        Fleet.Until(() => _writer.IsCurrent, "all acknowledged writes were read");
    }

    private SimInstance Any(SimInstance[] instances) => instances[Fleet.Below(instances.Length)];
}
