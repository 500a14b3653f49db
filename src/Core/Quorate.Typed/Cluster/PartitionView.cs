using Quorate.Runtime;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;

namespace Quorate.Typed;

/// <summary>The <see cref="ICluster"/> of a group's partition. All members of such a partition support typed primitives.</summary>
internal sealed class PartitionView(Member member, ISessions sessions, Func<ClusterConfiguration> configuration) : ICluster
{
    public ulong Id => member.ClusterId;

    public string? TypedUnsupportedReason => null;

    public KeyShare Keys { get; init; }

    public Runtime.Groups.FamilyLookups? Families => member.Families;

    public RulesMonitor Rules => member.Rules;

    public FenceLookups? Fences => member.Fences;

    public bool HasLock(ReadOnlySpan<byte> fenceName) => member.Fences?.IsLocal(fenceName, sessions) == true;

    public string ClientAddresses(bool secure) => ClientEndpoints.Of(member, configuration().Members, secure);

    public void LogOutdatedMembers(Instant now)
    {
        // The root's frontend does this for the whole cluster.
    }
}
