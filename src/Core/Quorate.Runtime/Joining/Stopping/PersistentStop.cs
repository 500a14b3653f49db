using Quorate.Runtime.Health;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Joining;

/// <summary>
/// Decides whether a member with a persistent disk departs at its stop, because a quorum needs it and a successor has just started
/// (joining.md §5.3).
/// </summary>
internal sealed class PersistentStop(
    Instance instance,
    SessionHost sessions,
    ManagedPeers peers,
    HealthMonitor monitor,
    Func<PendingRepairs> findRepairs
)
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

    private ClusterConfiguration Present => sessions.Configuration;

    /// <summary>Gets the other members, and the candidates that answer. A candidate has no id.</summary>
    private IEnumerable<(ulong Directory, ReplicaId Id)> Others =>
        Present
            .Members.Where(m => m.Id != peers.Self)
            .Select(static m => (m.Directory, m.Id))
            .Concat(
                instance
                    .View.Answers.Where(card => card.Member is null && instance.CouldAdmit(card))
                    .Select(static card => (card.Directory, ReplicaId.None))
            )
            .DistinctBy(static other => other.Directory);

    /// <summary>Begins the decision, when the stop has been announced. Without a successor, the member may stop at once.</summary>
    public void Begin(long now)
    {
        NoteInstances(now);
        if (FindSuccessors(now).Any())
            _decideAt = now + ListenMicros;
    }

    /// <summary>Watches for successors, and decides when the time for listening has passed.</summary>
    public bool MustDepart(long now)
    {
        NoteInstances(now);
        if (now < _decideAt)
            return false;
        _decideAt = Instant.Never;
        bool mustHandOver = MustHandOver(now);
        Mutants.Swap(Mutant.StopIgnoresRepairs, ref mustHandOver, false);
        return mustHandOver;
    }

    private void NoteInstances(long now)
    {
        var others = Others.ToList();
        foreach (var (directory, id) in others)
            if (!_successorUntil.ContainsKey(directory) || peers.FactOf(id).IsWaiting)
                _successorUntil[directory] = monitor.Readiness.HasCaughtUp ? now + SuccessorMicros : now;
        foreach (var (directory, _) in _successorUntil.Where(known => known.Value + SuccessorMicros < now).ToArray())
            if (!others.Exists(other => other.Directory == directory))
                _successorUntil.Remove(directory);
    }

    private IEnumerable<ReplicaId> FindSuccessors(long now) =>
        Others.Where(other => now < _successorUntil[other.Directory]).Select(static other => other.Id);

    private bool MustHandOver(long now)
    {
        var repairs = findRepairs();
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
