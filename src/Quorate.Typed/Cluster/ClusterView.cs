using Quorate.Runtime;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Which members know typed primitives (primitives.md §1). One that does not stops at the first log entry of one, and again at each start,
/// so nobody uses them before all members of the configuration have announced them.
/// </summary>
internal sealed class ClusterView(Member member, INotes notes) : ICluster
{
    /// <summary>A member says what it can do as soon as it is linked. The first release is silent for longer, too.</summary>
    private const long SilentMicros = 3_000_000;

    private readonly long[] _linkedSince = new long[256];
    private readonly bool[] _noted = new bool[256];

    public ulong Id => member.ClusterId;

    public string ClientAddresses(bool secure)
    {
        var all = member.Sessions.Configuration.Members.Select(m =>
            ClientPlaces.Reachable(secure ? SecureOf(m.Id) : ClientOf(m.Id), m.Address,
            IsSelf(m.Id)));
        return string.Join(',', all.Where(a => a.Length > 0));
    }

    public long AddressesVersion => member.Sessions.ConfigurationIndex + member.Facts.Changes;

    public string? WhyNotYet
    {
        get
        {
            foreach (var m in member.Sessions.Configuration.Members)
            {
                if (IsSelf(m.Id) || member.Facts.Has(m.Id, MemberFeatures.Typed)) continue;
                return member.Facts.IsLinked(m.Id)
                    ? $"member {m.Id.Value} runs a release without typed primitives: upgrade it"
                    : $"member {m.Id.Value} has not been here since this one started, and may run a release without typed primitives: " +
                      "start it, or remove it from the cluster";
            }
            return null;
        }
    }

    public RulesWatch Rules => member.Rules;

    public FenceLookups? Fences => member.Fences;

    public bool HasLock(ReadOnlySpan<byte> fenceName) => FenceName.GroupOf(fenceName).IsEmpty;

    public string? WhyNoGroups => member.Groups?.Planner.WhoIsOutdated();

    public string? WhyNotForced(string group) => member.Groups?.DeadEnds.WhyNotForced(group);

    public string? WhyNotPossible(GroupOperation operation, ByteReader arguments, IReadOnlyList<GroupRow>? groups = null) =>
        member.Groups?.Admission.WhyNot(operation, arguments, groups);

    public IReadOnlyList<GroupRow> ListWithHealth() =>
        [.. ClusterHealth.Of(member).Groups.Select(static g => g.Row with { Trouble = g.Trouble })];

    public string? WhyNoLabels => member.Groups?.Planner.WhyNoLabels();

    public PeerWatch? Peers => member.Peers;

    public Messenger? Messages => member.Messages;

    public void Watch(Instant now)
    {
        bool hasGroups = member.Groups is { Catalogue.Version: not 0 };
        foreach (var m in member.Sessions.Configuration.Members)
        {
            byte id = m.Id.Value;
            bool lacks = !IsSelf(m.Id) && member.Facts.IsLinked(m.Id) && (!member.Facts.Has(m.Id, MemberFeatures.Typed)
                || (hasGroups && !member.Facts.Has(m.Id, MemberFeatures.Groups))
                || !Rules.HasAnnounced(m.Id, Rules.InUse));
            if (!lacks) (_linkedSince[id], _noted[id]) = (0, false);
            else if (_linkedSince[id] == 0) _linkedSince[id] = now.Micros;
            else if (!_noted[id] && now.Micros - _linkedSince[id] > SilentMicros) Note(id);
        }
    }

    private void Note(byte id)
    {
        _noted[id] = true;
        bool knowsTyped = member.Facts.Has(new ReplicaId(id), MemberFeatures.Typed);
        if (knowsTyped && Rules.InUse > RulesLevel.Initial)
        {
            notes.Note(NoteKind.MemberOutdated, 2, $"member {id} runs an older release, and this cluster follows the rules of release " +
                "0.2.0: typed commands fail wherever that member leads or executes them. Install the present release there");
            return;
        }
        if (knowsTyped)
        {
            notes.Note(NoteKind.MemberOutdated, 2, $"member {id} runs an older release, which knows no partition groups: it can hold " +
                "none, and while it leads the cluster no group is made, moved or deleted. Install the present release there");
            return;
        }
        notes.Note(NoteKind.MemberOutdated, 2, $"member {id} runs an older release, and this cluster uses typed primitives, which that " +
            $"release cannot read: it stops at the first one in its log, at each start. Install the present release at member {id} and " +
            "start it again; its data directory stays as it is");
    }

    private bool IsSelf(ReplicaId id) => id == member.Options.Self;

    private string ClientOf(ReplicaId id) => IsSelf(id) ? member.ClientAddress : member.Facts.Of(id)?.Client ?? "";

    private string SecureOf(ReplicaId id) => IsSelf(id) ? member.SecureClientAddress : member.Facts.Of(id)?.Secure ?? "";
}
