using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Joining;

/// <summary>
/// Turns the stop of a member with a persistent disk into a departure, if a quorum needs the member and a successor has just started
/// (joining.md §5.3).
/// </summary>
internal sealed class PersistentStop(Instance instance, SessionHost sessions, PeerView peers, HealthMonitor monitor, IEventLog eventLog)
{
    /// <summary>How long a new instance counts as a successor.</summary>
    public const long SuccessorMicros = 600_000_000;

    /// <summary>How long the member listens for others that stop at the same time.</summary>
    private const long ListenMicros = 250_000;

    /// <summary>Until when each known directory counts as a successor.</summary>
    private readonly SortedDictionary<ulong, long> _successorUntil = [];
    private long _decideAt = Instant.Never;

    /// <summary>Gets a value indicating whether the member must keep running, because it may still have to depart.</summary>
    public bool IsUndecided => _decideAt != Instant.Never;

    /// <summary>Gets a value indicating whether the stop has become a departure.</summary>
    public bool HandsOver { get; private set; }

    private ClusterConfiguration Present => sessions.Configuration;

    /// <summary>Gets the other members, and the candidates that answer. A candidate has no id.</summary>
    private IEnumerable<(ulong Directory, ReplicaId Id)> Others =>
        Present
            .Members.Where(m => m.Id != peers.Self)
            .Select(static m => (m.Directory, m.Id))
            .Concat(
                instance
                    .View.Answers.Where(card => card.Member is null && card.Kind.Fits(instance.Kind))
                    .Select(static card => (card.Directory, ReplicaId.None))
            )
            .DistinctBy(static other => other.Directory);

    /// <summary>Begins the decision, when the stop has been announced. Without a successor, the member may stop at once.</summary>
    public void Begin(long now)
    {
        NoteInstances(now);
        if (FindSuccessors(now).Any() && !instance.Managed!.IsPaused)
            _decideAt = now + ListenMicros;
    }

    public void Poll(long now)
    {
        NoteInstances(now);
        if (now < _decideAt)
            return;
        _decideAt = Instant.Never;
        bool mustHandOver = !instance.Managed!.IsDeparting && MustHandOver(now);
        Mutants.Swap(Mutant.StopIgnoresRepairs, ref mustHandOver, false);
        if (!mustHandOver)
            return;
        HandsOver = true;
        eventLog.Log(
            LogEvent.Configuration,
            Severity.Info,
            "this stop would cost a quorum, and a new instance can take this member's place"
        );
        instance.Managed.Depart();
    }

    private void NoteInstances(long now)
    {
        var others = Others.ToList();
        foreach (var (directory, id) in others)
            if (!_successorUntil.ContainsKey(directory) || ManagedFact.Of(instance, peers, id).IsWaiting)
                _successorUntil[directory] = monitor.Readiness.HasCaughtUp ? now + SuccessorMicros : now;
        foreach (var (directory, _) in _successorUntil.Where(known => known.Value + SuccessorMicros < now).ToArray())
            if (!others.Exists(other => other.Directory == directory))
                _successorUntil.Remove(directory);
    }

    private IEnumerable<ReplicaId> FindSuccessors(long now) =>
        Others.Where(other => now < _successorUntil[other.Directory]).Select(static other => other.Id);

    private bool MustHandOver(long now)
    {
        var repairs = instance.Managed!.FindRepairs();
        var survey = monitor.Survey;
        var root = survey.OfRoot();
        ReplicaId[] successors = [.. FindSuccessors(now).Except(repairs.Leaving)];
        return root.CanElect && repairs.Partitions.Select(of => survey.Of(of.Group, of.Partition)).Prepend(root).Any(NeedsSuccessor);

        bool NeedsSuccessor(PartitionHealth health) =>
            health.CanElect
            && !health.HasQuorumWithout(peers.Self, repairs.Leaving)
            && Array.Exists(successors, id => health.ConditionOf(id) is null);
    }
}
