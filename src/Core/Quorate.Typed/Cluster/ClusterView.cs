using Quorate.Runtime;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// The <see cref="ICluster"/> of the root partition. It admits typed clients only after all members have announced support for typed
/// primitives, because an older member stops at the first such log entry, and again at each restart (primitives.md §1).
/// </summary>
internal sealed class ClusterView(Member member, IEventLog eventLog) : ICluster
{
    /// <summary>How long a linked member may take to announce its features. The first release never announces any.</summary>
    private const long AnnounceTimeoutMicros = 3_000_000;

    private readonly long[] _linkedSince = new long[256];
    private readonly bool[] _logged = new bool[256];

    public ulong Id => member.ClusterId;

    public ClusterLabel? Label => member.Options.Label;

    public string ClientAddresses(bool secure) => ClientEndpoints.Of(member, member.Sessions.Configuration.Members, secure);

    public long AddressesVersion => member.Sessions.ConfigurationIndex + member.Facts.Changes;

    public string? TypedUnsupportedReason
    {
        get
        {
            foreach (var m in member.Sessions.Configuration.Members)
            {
                if (IsSelf(m.Id) || member.Facts.Has(m.Id, MemberFeatures.Typed))
                    continue;
                return member.Facts.IsLinked(m.Id)
                    ? $"member {m.Id.Value} runs a release without typed primitives: upgrade it"
                    : $"member {m.Id.Value} has not connected since this member started, and may run a release without typed "
                        + "primitives: start it, or remove it from the cluster";
            }
            return null;
        }
    }

    public RulesMonitor Rules => member.Rules;

    public Runtime.Groups.DecisionHold? Hold => member.Hold;

    public FenceLookups? Fences => member.Fences;

    public bool HasLock(ReadOnlySpan<byte> fenceName) => FenceName.GroupOf(fenceName).IsEmpty;

    public string? GroupsUnsupportedReason => member.Groups?.Planner.ValidateGroupSupport();

    public string? ValidateForcedDelete(string group) => member.Groups?.StuckDeletions.ValidateForcedDelete(group);

    public string? ValidateGroupCommand(GroupOperation operation, ByteReader arguments, IReadOnlyList<GroupRow>? groups = null) =>
        member.Groups?.Admission.Validate(operation, arguments, groups);

    public int ReplicasOf(GroupRow wanted) => member.Groups?.Admission.ReplicasOf(wanted) ?? wanted.Replicas;

    public bool IsDeclared(string group) => member.Options.Groups.Any(declared => declared.HasName(group));

    public IReadOnlyList<GroupRow> ListWithHealth() =>
        [.. ClusterHealth.Of(member).Groups.Select(static g => g.Row with { Trouble = g.Trouble })];

    public string? LabelsUnsupportedReason => member.Groups?.Planner.ValidateLabelSupport();

    public FailureDetectorHost? Peers => member.Peers;

    public Messenger? Messages => member.Messages;

    public void LogOutdatedMembers(Instant now)
    {
        bool hasGroups = member.Groups is { Catalog.Version: not 0 };
        foreach (var m in member.Sessions.Configuration.Members)
        {
            byte id = m.Id.Value;
            bool lacks =
                !IsSelf(m.Id)
                && member.Facts.IsLinked(m.Id)
                && (!member.Facts.Has(m.Id, MemberFeatures.Typed) || (hasGroups && !member.Facts.Has(m.Id, MemberFeatures.Groups)));
            if (!lacks)
            {
                _linkedSince[id] = 0;
                _logged[id] = false;
            }
            else if (_linkedSince[id] == 0)
                _linkedSince[id] = now.Micros;
            else if (!_logged[id] && now.Micros - _linkedSince[id] > AnnounceTimeoutMicros)
                LogOutdated(id);
        }
    }

    private void LogOutdated(byte id)
    {
        _logged[id] = true;
        if (member.Facts.Has(new ReplicaId(id), MemberFeatures.Typed))
        {
            eventLog.Log(
                LogEvent.MemberOutdated,
                Severity.Warning,
                $"member {id} runs an older release, which does not support partition "
                    + "groups: it cannot host any, and no group can be created, moved or deleted while it is the leader. "
                    + "Upgrade that member"
            );
            return;
        }
        eventLog.Log(
            LogEvent.MemberOutdated,
            Severity.Warning,
            $"member {id} runs an older release, and this cluster uses typed primitives, which that "
                + "release cannot read. Each time that member starts, it stops at the first log entry that uses them. "
                + $"Upgrade member {id} and restart it with the same data directory"
        );
    }

    private bool IsSelf(ReplicaId id) => id == member.Options.Self;
}
