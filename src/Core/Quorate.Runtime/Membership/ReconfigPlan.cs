namespace Quorate.Runtime.Membership;

/// <summary>
/// Translates a reconfig into the wanted configuration (zookeeper.md §2.8). A plan never gives a vote: a new participant is a returning
/// learner, which <see cref="Membership"/> promotes once it has caught up.
/// </summary>
internal sealed class ReconfigPlan
{
    private readonly ClusterConfiguration _present;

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
        else if (Apply(request) is { } error)
            Refusal = new(ReconfigOutcome.Invalid, error);
        Next = new ClusterConfiguration(Next.Members) { Version = present.HasServerLines ? present.NextVersion : new(index, 1) };
        if (Refusal is null && Validate(Next) is { } invalid)
            Refusal = new(ReconfigOutcome.Invalid, invalid);
    }

    public ReconfigResult? Refusal { get; }

    /// <summary>Gets the wanted configuration. As in ZooKeeper, it has the next version even if the request changes nothing.</summary>
    public ClusterConfiguration Next { get; private set; }

    /// <summary>Gets the servers that are added or become participants.</summary>
    public ConfiguredMember[] Joining =>
        Array.FindAll(Next.Members, m => _present.Find(m.Id) is not { } old || (IsParticipant(m) && !IsParticipant(old)));

    /// <summary>Gets the servers that are removed.</summary>
    public ConfiguredMember[] Leaving => Array.FindAll(_present.Members, m => Next.Find(m.Id) is null);

    /// <summary>Gets the voters that are removed or become observers.</summary>
    public ConfiguredMember[] LosingVotes => Array.FindAll(_present.Members, m => m.Voter && Next.Find(m.Id) is not { Voter: true });

    public static bool IsParticipant(ConfiguredMember member) => member.Voter || member.Returning;

    /// <summary>Returns the configuration in which only the specified servers have changed.</summary>
    public ClusterConfiguration StepFor(params ConfiguredMember[] servers)
    {
        bool Changes(ConfiguredMember m) => Array.Exists(servers, server => server.Id == m.Id);
        return new(_present.Members.Where(m => !Changes(m)).Concat(Next.Members.Where(Changes))) { Version = Next.Version };
    }

    /// <summary>Returns why the wanted configuration or a step toward it is impossible, or <see langword="null"/>.</summary>
    public string? Validate(ClusterConfiguration next) =>
        !next.Members.Any(IsParticipant) ? "no participant would remain"
        : next.Members.Count(IsParticipant) > Limits.MaxVoters && Joining.Any(IsParticipant)
            ? $"at most {Limits.MaxVoters} servers may be participants"
        : next.Members.DistinctBy(static m => m.Address).Count() < next.Members.Length ? "two servers would have the same address"
        : Leaving.Length == 0 || Joining.Length > 0 ? Bootstrap.ServerAgreement.ValidateSize(next)
        : null;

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
        bool isIncremental = joining.Length + leaving.Length > 0;
        if (!isIncremental && all.Length == 0 && request.NewMembers.Length > 0)
            return "the full list has no server";
        if (isIncremental && all.Length > 0)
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
            Next = Next.Without(m.Id);
        }
        return null;
    }

    private string? Put(ServerLine line)
    {
        if (Next.Find(line.MemberId) is not { } member)
        {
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
            member = member with { Voter = false, Returning = !line.IsObserver };

        // A member without a line keeps reporting its own client address.
        if (member.Server is not null)
            member = member with { Address = line.DialedAddress, Server = line };
        if (ServerLine.Of(member) != old)
            Next = Next.With(member);
        return null;
    }
}
