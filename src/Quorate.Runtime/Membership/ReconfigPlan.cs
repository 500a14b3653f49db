namespace Quorate.Runtime.Membership;

/// <summary>
/// Translates a reconfig into the next configuration (zookeeper.md §2.8). A plan never gives a vote: a new participant is a returning
/// learner, which <see cref="Membership"/> promotes once it has caught up.
/// </summary>
internal sealed class ReconfigPlan
{
    private readonly ClusterConfiguration _present;
    private readonly List<ReplicaId> _changed = [];

    /// <param name="index">The log index of <paramref name="present"/>.</param>
    public ReconfigPlan(ReconfigRequest request, ClusterConfiguration present, long index)
    {
        Next = _present = present;
        long version = ReconfigRequest.VersionOf(present, index, request.NodeZxid);
        if (present.Rule.Kind != QuorumKind.Majority)
            Refusal = new(ReconfigOutcome.Unsupported, "reconfig supports only majority quorums; use `quorate members`");
        else if (present.Members is [{ Address: "" }])
            Refusal = new(ReconfigOutcome.Unsupported, "this server is standalone, so it has no quorum port");
        else if (request.FromVersion != -1 && request.FromVersion != version)
            Refusal = new(ReconfigOutcome.BadVersion, $"the configuration has version {version:x}, not {request.FromVersion:x}");
        else if ((Apply(request) ?? Validate()) is { } error)
            Refusal = new(ReconfigOutcome.Invalid, error);
        else if (Next != present)
            Next = new ClusterConfiguration(Next.Members) { Version = present.HasServerLines ? present.NextVersion : new(index, 1) };
        if (Refusal is null && Next.Members.Length >= present.Members.Length && Bootstrap.ServerAgreement.ValidateSize(Next) is { } size)
            Refusal = new(ReconfigOutcome.Invalid, size);
    }

    public ReconfigResult? Refusal { get; }

    /// <summary>Gets the next configuration. It is the same object as the present one if the request changes nothing.</summary>
    public ClusterConfiguration Next { get; private set; }

    /// <summary>Gets the member that is added, is removed or changes its role, if there is one.</summary>
    public ReplicaId Changed => _changed.Count > 0 ? _changed[0] : ReplicaId.None;

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Splits a full list. It may be the text of a dynamic configuration file, which `zkCli.sh reconfig -file` sends.</summary>
    private static string[] SplitFile(string list) =>
        [
            .. Split(list.ReplaceLineEndings(","))
                .Where(static line => line[0] is not ('#' or '!') && line.Split('=')[0].TrimEnd() != "version"),
        ];

    /// <summary>ZooKeeper takes the id of a joining server from the end of the key, so the prefix is optional.</summary>
    private static string WithPrefix(string line) => char.IsAsciiDigit(line[0]) ? ServerLine.Prefix + line : line;

    private string? Apply(ReconfigRequest request)
    {
        var joining = Split(request.Joining);
        var leaving = Split(request.Leaving);
        var all = SplitFile(request.NewMembers);
        if ((all.Length > 0) == (joining.Length + leaving.Length > 0))
            return "specify either a full list or servers to add or remove";
        if (joining.Length + leaving.Length + all.Length > Limits.MaxMembers + 1)
            return "the request lists too many servers";
        var listed = new HashSet<long>();
        var removed = new HashSet<long>();
        foreach (string text in leaving)
        {
            if (ServerLine.ParseId(text) is not { } id)
                return "a server to remove must be specified by its id";
            removed.Add(id);
        }
        foreach (string text in joining.Select(WithPrefix).Concat(all))
        {
            if (ServerLine.Parse(text, out string reason) is not { } line)
                return reason;
            if (!listed.Add(line.Id))
                return $"server.{line.Id} is listed twice";
            if (Put(line with { HasMoreAddresses = false }) is { } error)
                return error;
        }
        foreach (var m in _present.Members)
        {
            long id = ServerLine.Of(m).Id;
            if (listed.Contains(id) || (all.Length == 0 && !removed.Contains(id)))
                continue;
            _changed.Add(m.Id);
            Next = Next.Without(m.Id);
        }
        return null;
    }

    private string? Put(ServerLine line)
    {
        if (Next.Find(line.MemberId) is not { } member)
        {
            _changed.Add(line.MemberId);
            Next = Next.With(new(line.MemberId, 0, Voter: false, line.DialedAddress, Returning: !line.IsObserver) { Server = line });
            return null;
        }
        var old = ServerLine.Of(member);
        if (old.Id != line.Id)
            return $"server.{line.Id} and server.{old.Id} both map to member id {member.Id.Value}; use another id";
        if (line.IsWildcard && line.QuorumPort == old.QuorumPort)
            line = line with { Host = old.Host };
        if (!line.HasAddressOf(old) && !(old.IsWildcard && line.QuorumPort == old.QuorumPort))
            return $"server.{line.Id} has the address {old.Address}; to move it, remove it and then add it again";
        if (line.IsObserver != old.IsObserver)
        {
            _changed.Add(member.Id);
            member = member with { Voter = false, Returning = !line.IsObserver };
        }

        // A member without a line keeps reporting its own client address.
        if (member.Server is not null)
            member = member with { Address = line.DialedAddress, Server = line };
        if (ServerLine.Of(member) != old)
            Next = Next.With(member);
        return null;
    }

    private string? Validate() =>
        _changed.Count > 1 ? $"{_changed.Count} servers would change; change one server at a time"
        : Next.VoterCount == 0 ? "no participant with a vote would remain"
        : Next.Members.Count(static m => m.Voter || m.Returning) > Limits.MaxVoters && Next.Find(Changed) is { Returning: true }
            ? $"at most {Limits.MaxVoters} servers may be participants"
        : Next.Members.DistinctBy(static m => m.Address).Count() < Next.Members.Length ? "two servers would have the same address"
        : null;
}
