using Quorate.Runtime;
using Quorate.Runtime.Joining;
using Quorate.Simulation.Scale;
using Quorate.Transport;

namespace Quorate.Simulation.Joining;

/// <summary>Simulates the final backups of a <see cref="Fleet"/>, and checks the promises about stopping (joining.md §6).</summary>
internal sealed class StopChecker(Fleet fleet, FleetFaults faults)
{
    /// <summary>The time in which a linked member, or an instance that has just been told to stop, makes that known.</summary>
    private const long AnnounceMicros = 3_000_000;

    private readonly Dictionary<SimInstance, Watched> _members = [];
    private readonly HashSet<(ReplicaId Id, ulong Directory)> _admitted = [];
    private readonly List<Watched> _runs = [];

    /// <summary>One run of a member. Its final backup takes a while, and needs a quorum.</summary>
    private sealed class Watched(SimInstance instance, StopChecker checker) : IDepartureBackups
    {
        private Action<bool>? _complete;
        private long _endsAt;

        public Member Member { get; } = instance.Member;

        public ManagedStop Stop { get; } = instance.Member.Managed!.Stop;

        public ulong Cluster { get; set; }

        public bool HasServed { get; set; }

        public bool HasClosed { get; set; }

        public bool HasDeparted { get; set; }

        /// <summary>Gets the last key that the client had sent when the final backup began.</summary>
        public long? SavedKey { get; private set; }

        public long BackupSince { get; private set; }

        public bool IsBackingUp => _complete is not null;

        public void Write(bool isFinal, int[] stalled, Action<bool> completed)
        {
            if (!isFinal)
            {
                completed(true);
                return;
            }
            (SavedKey, BackupSince, _complete) = (checker.Writer?.LastSent ?? 0, checker.Now, completed);
            _endsAt = checker.DrawEndOfBackup();
        }

        public void Continue()
        {
            if (_complete is not { } complete || checker.Now < _endsAt || !Member.Serving)
                return;
            _complete = null;
            complete(true);
        }
    }

    /// <summary>Gets or sets the client of the first cluster.</summary>
    public ScaleWriter? Writer { get; set; }

    public ulong FirstCluster { get; set; }

    private long Now => fleet.Schedule.NowMicros;

    public void Check()
    {
        foreach (var instance in fleet.Members.Where(m => _members.GetValueOrDefault(m)?.Member != m.Member))
        {
            _runs.Add(_members[instance] = new(instance, this));
            instance.Instance!.Backups = _runs[^1];
        }
        foreach (var instance in fleet.Members)
            Check(instance, _members[instance]);
    }

    private long DrawEndOfBackup() => Now + fleet.Below(3_000_000);

    private void Check(SimInstance instance, Watched member)
    {
        member.Continue();
        member.Cluster = instance.Member.ClusterId;
        if (instance.Lifecycle.Stage >= StopStage.Closed && !member.HasClosed)
            OnClosed(instance, member);
        if (member.Stop.HasDeparted && !member.HasDeparted)
            OnDeparted(instance, member);
        member.HasServed |= instance.Serves;
        foreach (var named in instance.Serves ? instance.Member.Sessions.Configuration.Members : [])
            if (
                _admitted.Add((named.Id, named.Directory))
                && Array.Find(fleet.Running, i => i.Instance!.Directory.Directory == named.Directory) is { } added
            )
                fleet.Require(
                    !added.IsStopping || (added.InstanceSince <= added.StoppingSince && !IsKnown(added, added.StoppingSince, instance)),
                    "StoppingNotAdmitted"
                );
    }

    /// <summary>Unless its departure has timed out, a member ends the cluster only if no other instance needs it or can take it over.</summary>
    private void OnClosed(SimInstance instance, Watched member)
    {
        member.HasClosed = true;
        if (member.Stop.Failure is not null)
            return;
        bool mayGiveUp = !member.HasServed || Now - instance.StoppingSince >= Departure.MaxTimeouts * fleet.Settings.LeaveTimeoutMicros;
        foreach (var other in fleet.Running.Where(i => i != instance && i.Instance!.Clusters.Sighting?.Cluster == member.Cluster))
        {
            fleet.Require(other.IsStopping || !IsKnown(other, other.InstanceSince, instance), "HandedOver");
            fleet.Require(
                mayGiveUp || other.Lifecycle.Stage != StopStage.Draining || !IsKnown(other, other.StoppingSince, instance),
                "ApplicationsAwaited"
            );
        }
    }

    private void OnDeparted(SimInstance instance, Watched member)
    {
        member.HasDeparted = true;
        var peers = Array.FindAll(fleet.MembersOf(member.Cluster), other => other != instance);
        var all = _runs.FindAll(m => m.Cluster == FirstCluster);
        if (
            member.SavedKey is not null
            && member.Cluster == FirstCluster
            && all.TrueForAll(static m => m is { HasDeparted: true, Stop.Failure: null })
        )
            fleet.Require(Writer!.LastAcknowledged <= all.Max(static m => m.SavedKey), "FinalBackupComplete");
        if (!instance.Serves)
            return;
        bool hasTimedOut = member is { HasClosed: false, Stop.Failure: not null };
        fleet.Require(!hasTimedOut || Array.Exists(peers, other => SeemsToStay(other, instance)), "FinalBackupWritten");
        foreach (
            var other in peers.Where(other =>
                member.HasClosed && other.Serves && _members[other].IsBackingUp && faults.Sees(instance, other)
            )
        )
            fleet.Require(Now - Math.Max(_members[other].BackupSince, faults.ChangedAt + AnnounceMicros) < 500_000, "FinalBackupHasQuorum");
    }

    /// <summary>Determines whether a member stays, or its announcement may be stuck on a link that has not timed out yet.</summary>
    private bool SeemsToStay(SimInstance other, SimInstance member) =>
        !other.Member.Managed!.Stop.IsDeparting
        || (!faults.Sees(member, other) && Now - faults.ChangedAt < LinkLimits.PingMicros + LinkLimits.PongMicros);

    /// <summary>Determines whether a member has had the time to learn of a state that an instance has been in since a time.</summary>
    private bool IsKnown(SimInstance other, long since, SimInstance member) =>
        !other.Lifecycle.IsSuspended
        && faults.Sees(member, other)
        && Now - new[] { since, other.InstanceSince, member.MemberSince, faults.ChangedAt }.Max() > AnnounceMicros;
}
