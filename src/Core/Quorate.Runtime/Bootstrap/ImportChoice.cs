using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Bootstrap;

/// <summary>Chooses the ZooKeeper data that a new cluster starts from, among the states that its members announce (import.md §3).</summary>
/// <param name="own">This member's state, or null if it was started without <c>--import</c>.</param>
internal sealed class ImportChoice(ReplicaId self, ImportedState? own, IEventLog eventLog)
{
    private readonly SortedDictionary<byte, ImportedState> _announced = [];
    private string? _logged;

    public void OnAnnounce(ReplicaId peer, ImportedState? state)
    {
        if (state is null)
            Forget(peer);
        else
            _announced[peer.Value] = state;
        if (own is null && state is not null)
            LogWaiting(WithoutImport(self));
    }

    public void Forget(ReplicaId peer) => _announced.Remove(peer.Value);

    /// <summary>Returns false if the cluster must not form yet. The choice is null if no member imports.</summary>
    /// <param name="configuration">The proposed configuration, in which absent members have the directory 0.</param>
    public bool TryChoose(ClusterConfiguration configuration, out ImportedState? choice)
    {
        choice = null;
        if (own is null)
            return _announced.Count == 0;
        var newest = ImportedState.Empty;
        var highestEpoch = 0u;
        foreach (var voter in configuration.Members.Where(static m => m.Voter && m.Directory != 0))
        {
            if (StateOf(voter.Id) is not { } state)
                return LogWaiting(WithoutImport(voter.Id));
            if (state.IsNewerThan(newest))
                newest = state;
            highestEpoch = Math.Max(highestEpoch, state.HighestEpoch);
        }
        bool isComplete = configuration.Members.All(static m => !m.Voter || m.Directory != 0);
        Mutants.Swap(Mutant.ImportCountsEmptyMembers, ref isComplete, true);
        if (!isComplete && !Membership.Membership.HasQuorum(configuration, new WithData(this)))
            return LogWaiting("waiting for more members: those that have ZooKeeper data are not a quorum, so they may lack recent writes");
        if (!newest.HasData)
            return LogWaiting(
                "no voting member has found ZooKeeper data to import. Check dataDir and dataLogDir, or start all members "
                    + "without --import to form an empty cluster"
            );
        choice = newest with { HighestEpoch = highestEpoch };
        return true;
    }

    private static string WithoutImport(ReplicaId id) =>
        $"member {id.Value} was started without --import, unlike others. The cluster cannot form until it is restarted with --import";

    private ImportedState? StateOf(ReplicaId id) => id == self ? own : _announced.GetValueOrDefault(id.Value);

    private bool LogWaiting(string reason)
    {
        if (reason != _logged)
            eventLog.Log(LogEvent.Waiting, Severity.Warning, reason);
        _logged = reason;
        return false;
    }

    private readonly struct WithData(ImportChoice choice) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Directory != 0 && choice.StateOf(voter.Id) is { HasData: true } ? 1 : 0;
    }
}
