using Quorate.Runtime;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;

namespace Quorate.Typed;

/// <summary>The <see cref="ICluster"/> of a group's partition. All members of such a partition support typed primitives.</summary>
internal sealed class PartitionView(Member member, ISessions sessions, Func<ClusterConfiguration> configuration) : ICluster
{
    private string? _group;

    public ulong Id => member.ClusterId;

    public string? TypedUnsupportedReason => null;

    public KeyShare Keys { get; init; }

    public IEnumerable<Partition> Siblings
    {
        get
        {
            _group ??= member.Fences?.GroupOf(sessions);
            if (member.Groups is not { } groups || groups.Catalog.Groups.FirstOrDefault(row => row.Name == _group) is not { } group)
                yield break;
            foreach (var partition in group.Partitions)
                if (groups.Find(partition.Number) is { Failure: null, Sessions.Serving: true } replica && replica.Sessions != sessions)
                    yield return replica;
        }
    }

    public RulesMonitor Rules => member.Rules;

    public FenceLookups? Fences => member.Fences;

    public bool HasLock(ReadOnlySpan<byte> fenceName) => member.Fences?.IsLocal(fenceName, sessions) == true;

    public string ClientAddresses(bool secure) => ClientEndpoints.Of(member, configuration().Members, secure);

    public void LogOutdatedMembers(Instant now)
    {
        // The root's frontend does this for the whole cluster.
    }
}
