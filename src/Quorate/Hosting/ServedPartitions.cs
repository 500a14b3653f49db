using Quorate.Runtime;
using Quorate.Runtime.Sessions;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>Tells the application's client which partitions it should use at its own member (joining.md §10). Thread-safe.</summary>
internal sealed class ServedPartitions(Member member)
{
    /// <summary>An idle event loop runs once per second, so an older report is that of a member that has stalled.</summary>
    private const long ValidMicros = 1_500_000;

    private readonly Lock _gate = new();
    private Dictionary<int, (long Commit, bool Serves)> _current = [];
    private Dictionary<int, (long Commit, bool Serves)> _previous = [];
    private long _validUntil;
    private ulong _cluster;

    /// <summary>Returns the id of the cluster if the client should use this member for a partition, and otherwise 0.</summary>
    public ulong ClusterServing(int partition)
    {
        lock (_gate)
            return _current.GetValueOrDefault(partition).Serves && BootClock.Micros() < _validUntil ? _cluster : 0;
    }

    /// <summary>Renews the report. Called on the event loop.</summary>
    public void Update(Instant now)
    {
        lock (_gate)
        {
            (_current, _previous) = (_previous, _current);
            _current.Clear();
            if (!member.Serving || member.Managed is { Stop.IsDeparting: true } || IsDrained())
                return;
            (_validUntil, _cluster) = (now.Micros + ValidMicros, member.ClusterId);
            Add(0, member.Sessions, member.Status.ProvenCommit);
            var partitions = member.Groups?.All ?? [];
            for (int i = 0; i < partitions.Count; i++)
                Add(partitions[i].Number, partitions[i].Sessions, partitions[i].Status.ProvenCommit);
        }
    }

    private bool IsDrained()
    {
        var groups = member.Groups?.Catalog.Groups ?? [];
        for (int i = 0; i < groups.Count; i++)
            if (groups[i].Drained.Contains(member.Options.Self.Value))
                return true;
        return false;
    }

    /// <summary>A replica is up to date if it has applied everything that was committed at the previous report.</summary>
    private void Add(int partition, SessionHost sessions, long commit) =>
        _current[partition] = (
            commit,
            sessions is { Serving: true, IsSilent: false } && sessions.AppliedIndex >= _previous.GetValueOrDefault(partition).Commit
        );
}
