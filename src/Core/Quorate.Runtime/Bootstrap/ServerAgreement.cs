namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Compares the ZooKeeper server lines that members announce during bootstrap, and adds them to the offer. Lists may differ only where a
/// server lists itself with a wildcard address. Without server lines, this class changes nothing.
/// </summary>
internal sealed class ServerAgreement(MemberOptions options)
{
    private const string Name = "servers ";

    /// <summary>This member's line, as each participant with a matching list last announced it.</summary>
    private readonly ServerLine?[] _ownLines = new ServerLine?[256];

    /// <summary>Gets the lines as a setting to announce, or <see langword="null"/> if there are none.</summary>
    public string? Setting { get; } = options.Servers.Count == 0 ? null : Name + string.Join(',', options.Servers);

    /// <summary>Gets a description of two participants that list this member at different addresses, or null.</summary>
    public string? Conflict { get; private set; }

    /// <summary>Records a peer's announced settings, and returns whether its lines describe the same ensemble.</summary>
    public bool Accept(ReplicaId peer, string[] settings)
    {
        if (Setting is null)
            return true;
        _ownLines[peer.Value] = null;
        Conflict = null;
        if (Array.Find(settings, static s => s.StartsWith(Name, StringComparison.Ordinal)) is not { } announced)
            return false;
        var theirs = Array.ConvertAll(announced[Name.Length..].Split(','), static line => ServerLine.Parse(line, out _));
        if (theirs.Length != options.Servers.Count || !options.Servers.Zip(theirs).All(p => Matches(p.First, p.Second, peer)))
            return false;
        if (options.IsObserver(peer))
            return true;
        var own = Array.Find(theirs, line => line!.MemberId == options.Self)!;
        int other = Array.FindIndex(_ownLines, line => line?.HasAddressOf(own) == false);
        if (other < 0)
            _ownLines[peer.Value] = own;
        else
            Conflict = $"{own}, but member {other} was started with {_ownLines[other]}";
        return other < 0;
    }

    /// <summary>Adds the lines and the observers to a configuration of the participants.</summary>
    public ClusterConfiguration Describe(ClusterConfiguration voters)
    {
        var known = Array.Find(_ownLines, static line => line is not null);
        var lines = options.Servers.Select(s => s.MemberId == options.Self && s.IsWildcard && known is not null ? s.At(known.Address) : s);
        return Describe(voters, [.. lines], options.ServersVersion);
    }

    /// <summary>Adds lines to a configuration. An observer has no directory id until the leader records it (storage.md §6.3).</summary>
    public static ClusterConfiguration Describe(ClusterConfiguration voters, IReadOnlyList<ServerLine> lines, long version)
    {
        if (lines.Count == 0)
            return voters;
        var members = lines.Select(line =>
            (voters.Find(line.MemberId) ?? new ConfiguredMember(line.MemberId, 0, false, "")) with
            {
                Voter = !line.IsObserver,
                Address = line.DialedAddress,
                Server = line,
            }
        );
        return new ClusterConfiguration(members, rule: voters.Rule) { Version = new EnsembleVersion(version, 1) };
    }

    /// <summary>Returns an error message if a bootstrap record, which recovery also writes, cannot hold a configuration.</summary>
    public static string? ValidateSize(ClusterConfiguration configuration)
    {
        const int otherFieldsBytes = 64;
        const int maxBytes = Storage.IdentityFile.MaxBootstrapBytes - otherFieldsBytes;
        return configuration.Encode().Length is > maxBytes and var bytes
            ? $"the list of servers needs {bytes} bytes, but the limit is {maxBytes}; use fewer servers or shorter addresses"
            : null;
    }

    private bool Matches(ServerLine ours, ServerLine? theirs, ReplicaId peer) =>
        theirs is not null
        && ours.Id == theirs.Id
        && ours.IsObserver == theirs.IsObserver
        && (ours.HasAddressOf(theirs) || (ours.MemberId == options.Self ? ours.IsWildcard : ours.MemberId == peer && theirs.IsWildcard));
}
