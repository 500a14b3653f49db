using Quorate.Runtime.Membership;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Health;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Permanently loses the quorum of one partition, and recovers it from a remaining copy while the root serves (partitions.md §4.7). The
/// seed chooses the number of replicas, whether the copy lags behind the lost ones, whether the lost members return empty or are removed,
/// and whether the power fails during the recovery. In addition to the checks of <see cref="RecoveryWitness"/>:
/// <code>
/// RecoveryNeedsLoss   The recovery is refused while the other voters are only down.
/// Progress            The partition serves again, and all its replicas catch up and vote.
/// </code>
/// </summary>
internal sealed class PartitionRecoverySimulation
{
    private readonly GroupCluster _cluster;
    private readonly int _partition;
    private readonly List<SimMember> _lost,
        _survivors;
    private readonly RecoveryWitness _witness;
    private Prng _prng;

    public PartitionRecoverySimulation(string protocol, ulong seed, Action<string>? line = null)
    {
        _prng = new Prng(seed);
        var (members, replicas, losses) = (seed % 3) switch
        {
            0 => (3, 2, 1),
            1 => (5, 3, 2),
            _ => (5, 4, 2),
        };
        _cluster = new GroupCluster(members, seed, line) { SnapshotBytes = 8 * 1024, TrailingBytes = 2 * 1024 };
        _cluster.Form(1, protocol, replicas);
        _cluster.Clients[0].Close();
        _cluster.Until(() => _cluster.Members.All(MaintenanceSimulation.IsHealthy), "the cluster is healthy");
        var row = _cluster.Group!.Partitions[0];
        var holders = row.Present.Members.Select(m => _cluster.Members[m.Id.Value - 1]).OrderBy(_ => _prng.Next()).ToList();
        (_partition, _lost, _survivors) = (row.Number, holders[..losses], holders[losses..]);
        _witness = new RecoveryWitness(_cluster, _partition);
    }

    /// <summary>Gets a value indicating whether the recovered copy held a proposal to take a lost member's vote away.</summary>
    public bool HadPendingChange { get; private set; }

    /// <summary>Gets a value indicating whether an early recovery is tried. That restarts a survivor, so the leader steps down.</summary>
    public bool ChecksRefusal { get; init; } = true;

    /// <summary>Runs the simulation.</summary>
    /// <exception cref="BreachException">An invariant was violated.</exception>
    public void Run()
    {
        LoseQuorum();
        if (ChecksRefusal)
            CheckRefusal();
        bool areRemoved = _prng.Chance(0.3);
        foreach (var member in _lost)
        {
            if (areRemoved)
                Remove(member);
            else
                Replace(member);
        }
        var root = _cluster.NewCaller("root");
        root.Run(WriteOnce(root));
        if (!_survivors.Exists(Recover))
            ExpectRegainedQuorum();
        _cluster.Until(() => root.IsDone && _witness.HasResumed, "the partition serves again");
        _cluster.Until(HaveAllCaughtUp, "all replicas have caught up");
        _witness.Check();
    }

    private void LoseQuorum()
    {
        _cluster.Run(_prng.Between(300_000, 1_500_000));
        if (_prng.Chance(0.7))
        {
            int lagging = _survivors.Min(static m => m.Network.Number);
            foreach (var other in _cluster.Members)
                _cluster.Fabric.Block(other.Network.Number, lagging);
            _cluster.Run(_prng.Between(100_000, 2_000_000));
        }
        foreach (var member in _lost)
            member.LosePower();
        _survivors.ForEach(_witness.RememberCopy);
        _cluster.Fabric.Heal();
    }

    private void CheckRefusal()
    {
        var member = _survivors.MinBy(static m => m.Number)!;
        member.Kill();
        using (var offline = new OfflineRecovery(_cluster, member, _partition))
            if (offline.IsAllowed)
                throw new BreachException("RecoveryNeedsLoss", $"n{member.Number} may recover, but no voter is lost");
        member.Start();
    }

    /// <summary>
    /// A Raft configuration takes effect when it is appended. So a surviving leader that sees an empty member before it steps down takes
    /// that member's vote away, and two of four voters become two of three. Only then may every copy refuse the recovery, and the
    /// partition must continue without losing any write.
    /// </summary>
    private void ExpectRegainedQuorum()
    {
        if (_cluster.Group is not { Protocol: "raft" })
            throw new BreachException("Progress", "no remaining copy may be recovered");
        _cluster.Until(() => _cluster.Group is { Partitions: [{ PresentAt: > 0 }] }, "the catalog has the smaller configuration");
        _witness.ExpectProgress();
    }

    private void Replace(SimMember member)
    {
        member.Disk = new SimDisk(_prng.Next());
        member.Start();
        _cluster.Until(
            () => _survivors.TrueForAll(m => m.Member.Sessions.Configuration.IsVoter(IdOf(member), member.Directory)),
            $"n{member.Number} votes in the root with its new directory"
        );
    }

    private void Remove(SimMember member) =>
        _cluster.Until(
            () =>
            {
                if (
                    _survivors.TrueForAll(survivor =>
                        survivor.Member.Serving && survivor.Member.Sessions.Configuration.Find(IdOf(member)) is null
                    )
                )
                    return true;
                var leader = _cluster.Members.FirstOrDefault(static m => m is { Alive: true, Member.Sessions.Leading: true });
                leader?.Member.Membership.Change(MembershipChange.Remove, IdOf(member), "", static _ => { });
                leader?.WakeAfter(1);
                return false;
            },
            $"n{member.Number} is removed"
        );

    /// <summary>Stops a member, recovers its copy if that is allowed, and starts it again.</summary>
    private bool Recover(SimMember member)
    {
        member.Retire();
        _cluster.Until(() => !member.Alive, $"n{member.Number} has stopped");
        bool isAllowed,
            wasInterrupted = false;
        using (var offline = new OfflineRecovery(_cluster, member, _partition))
        {
            isAllowed = offline.IsAllowed;
            if (isAllowed)
            {
                HadPendingChange = offline.HasFewerVoters;
                _witness.Expect(member, offline.State);
                wasInterrupted = !offline.Run(_prng.Next(), _prng.Chance(0.5) ? (int)_prng.Between(1, 12) : int.MaxValue);
            }
        }
        if (wasInterrupted)
        {
            member.Disk.Crash();
            using var again = new OfflineRecovery(_cluster, member, _partition);
            if (again.IsAllowed)
                again.Run(_prng.Next(), int.MaxValue);
        }
        member.Start();
        return isAllowed;
    }

    private bool HaveAllCaughtUp() =>
        _cluster
            .Group!.Partitions[0]
            .Present.Members.Where(m => _cluster.Members[m.Id.Value - 1].Alive)
            .Select(m => _cluster.Members[m.Id.Value - 1].Member.Groups!.Find(_partition)?.Sessions)
            .All(static sessions => sessions is { Serving: true } && sessions.Configuration.IsVoter(sessions.Self, sessions.Directory));

    private static IEnumerable<Step> WriteOnce(ScriptedCaller caller)
    {
        for (CallResult? result = null; result is not { IsDone: true }; )
            yield return (result = caller.Change(0, "root"u8.ToArray(), new MapChange(DataAction.Set, [], []))).IsOver;
    }

    private static ReplicaId IdOf(SimMember member) => new((byte)member.Number);
}
