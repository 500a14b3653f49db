using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// Tracks which cluster a client uses, and at which addresses other clusters answer (primitives.md §13). Only the core of the root changes
/// it. Other threads read <see cref="Id"/>, <see cref="Generation"/>, <see cref="Mismatch"/> and the addresses, whose arrays are replaced
/// and never changed.
/// </summary>
internal sealed class ClusterIdentity
{
    private const int MaxAddresses = 256;

    /// <summary>A recovered cluster continues far more than this above every version of its predecessor.</summary>
    private const long RecoveryJump = 1L << 44;

    /// <summary>The addresses at which the cluster has served this client, or that it has reported as those of its members.</summary>
    private string[] _addresses = [];

    /// <summary>The addresses at which another cluster has answered since the client's own cluster last did.</summary>
    private readonly List<string> _others = [];

    /// <summary>The addresses of the present members at which the cluster has answered.</summary>
    private readonly List<string> _reached = [];

    private string[] _members = [];
    private int _failedAttempts;
    private int _attemptsSinceServed;

    /// <summary>The label that the cluster has last stated, or null if it has never stated one.</summary>
    private ClusterLabel? _label;
    private string _mismatched = "";
    private bool _hasRefusedTokens;

    /// <summary>Gets the id of the cluster, or 0 before a member has reported one.</summary>
    public ulong Id { get; private set; }

    /// <summary>Gets or sets whether the client never switches to another cluster, because it acts for a member of this one.</summary>
    public bool IsPermanent { get; set; }

    /// <summary>Gets or sets the name that a member must not contradict, or an empty string.</summary>
    public string RequiredName { get; set; } = "";

    /// <summary>Gets or sets the test of whether an operator has retired a cluster, and so accepted the tokens of the other one.</summary>
    public Predicate<ulong>? IsRetired { get; set; }

    /// <summary>Gets a number that begins at 1 and rises whenever the cluster is replaced.</summary>
    public int Generation { get; private set; } = 1;

    /// <summary>Gets a description of an address that leads to another cluster, or an empty string.</summary>
    public string Mismatch { get; private set; } = "";

    /// <summary>Gets whether another cluster answers at the addresses of most members.</summary>
    private bool HasMostAddressesReplaced => 2 * _others.Count(Knows) > _members.Length;

    /// <summary>Gets the number of members whose addresses the cluster has reported.</summary>
    public int MemberCount => _members.Length;

    public bool IsOther(ulong id) => id != 0 && Id != 0 && id != Id;

    public bool Knows(string server) => _addresses.Contains(server);

    /// <summary>Determines whether the cluster has reported an address as that of a member.</summary>
    public bool IsReported(string server) => _members.Contains(server);

    /// <summary>Determines whether another cluster answers at the given addresses and at all members that were reached.</summary>
    private bool AreAllOther(IEnumerable<string> given) => given.Concat(_reached).All(_others.Contains);

    /// <summary>
    /// Determines whether most addresses in a comma-separated list are those of known members. One is not enough, because a member of
    /// another cluster at a known address lists itself. A member without peers sends an empty list.
    /// </summary>
    public bool AreMostKnown(string members) =>
        members.Length > 0 && members.Split(',') is var listed && 2 * listed.Count(_members.Contains) > listed.Length;

    public static string NameOf(ulong id) => id == 0 ? "another cluster" : $"cluster {ClusterIds.Format(id)}";

    public string Describe(ulong other) => $"the member belongs to {NameOf(other)}, but this client uses {NameOf(Id)}";

    /// <summary>Records that a member of the client's cluster has responded to a handshake, even if with a refusal.</summary>
    public void OnAnswered(string server)
    {
        _failedAttempts = 0;
        if (_members.Contains(server) && !_reached.Contains(server))
            _reached.Add(server);
        _others.Clear();
        if (server == _mismatched && !_hasRefusedTokens)
            _mismatched = Mismatch = "";
    }

    public void OnAttemptFailed()
    {
        _failedAttempts++;
        _attemptsSinceServed++;
    }

    /// <summary>Records that the cluster serves the client. An earlier refusal of lower tokens no longer explains an error.</summary>
    public void OnServed(ClusterLabel? label)
    {
        (_attemptsSinceServed, _label) = (0, label ?? _label);
        if (_hasRefusedTokens)
            (_hasRefusedTokens, _mismatched, Mismatch) = (false, "", "");
    }

    /// <summary>Records the serving cluster: its id (or 0), its comma-separated members, and the addresses usable from here.</summary>
    public void Learn(ulong id, string members, IEnumerable<string> addresses)
    {
        if (Id == 0)
            Id = id;
        _members = members.Split(',');
        _reached.RemoveAll(server => !_members.Contains(server));
        _addresses = [.. addresses.Union(_addresses).Take(MaxAddresses)];
    }

    /// <summary>Records that another cluster answered at an address. Returns true if this changed <see cref="Mismatch"/>.</summary>
    public bool OnOtherAnswered(string server, ulong id)
    {
        if (!_others.Contains(server) && _others.Count < MaxAddresses)
            _others.Add(server);
        string advice = Knows(server)
            ? "The client will switch only if it detects that its original cluster has been replaced"
            : "Make sure that all addresses in the connection string belong to one cluster";
        return Report(server, $"{Describe(id)}. {advice}");
    }

    /// <summary>Records why an address is not used, unless one is recorded. Returns true if this changed <see cref="Mismatch"/>.</summary>
    public bool Report(string server, string reason)
    {
        if (_mismatched.Length > 0)
            return false;
        (_mismatched, Mismatch) = (server, $"The client does not use {server}: {reason}");
        return true;
    }

    /// <summary>Records that only its tokens keep the client from a cluster. Returns true if this changed <see cref="Mismatch"/>.</summary>
    public bool ReportLowerTokens(string server, ulong id)
    {
        if (_hasRefusedTokens)
            return false;
        (_hasRefusedTokens, _mismatched) = (true, "");
        return Report(
            server,
            $"{NameOf(id)} may issue lower tokens than this client has seen, so it is empty or has older data. Bring back the original "
                + "members, or recover or restore the cluster with higher tokens. To accept the loss, restart the application"
        );
    }

    /// <summary>Determines whether the client may continue with lower tokens at a member with this label.</summary>
    public bool AcceptsLowerTokens(ClusterLabel? label) => (label?.AllowsLowerTokens ?? _label is null) || IsRetired?.Invoke(Id) == true;

    /// <summary>
    /// Determines whether another cluster could be the successor, after a whole round of failed attempts. Instances change their
    /// addresses, so a cluster with the same name can be one anywhere. Any other must answer at an address of the client's cluster.
    /// </summary>
    public bool MayBeReplacedAt(string server, ClusterLabel? label, int servers) =>
        !IsPermanent
        && (
            label is not null && _label is not null
                ? label.Name == _label.Name && _attemptsSinceServed >= servers
                : Knows(server) && _failedAttempts >= servers
        );

    /// <summary>Determines whether the client switches to a cluster for which <see cref="MayBeReplacedAt"/> holds.</summary>
    /// <param name="lead">How far that cluster's version is above the highest one that the client has seen.</param>
    public bool IsReplacedBy(ClusterLabel? label, long lead, bool hasSession, IEnumerable<string> given, int servers)
    {
        if (!hasSession && lead >= RecoveryJump)
            return true;
        bool isGone = HasMostAddressesReplaced || (!hasSession && (label is not null || AreAllOther(given)));
        bool acceptsTokens = AcceptsLowerTokens(label);
        Mutants.Swap(Mutant.ClientFollowsLowerTokens, ref acceptsTokens, true);
        return isGone && _failedAttempts >= servers && acceptsTokens;
    }

    /// <summary>Begins a new generation. The id stays the same if the cluster was restored from a copy of its directories.</summary>
    public void Replace(ulong id)
    {
        Id = id;
        _mismatched = "";
        Mismatch = "";
        Generation++;
        _reached.Clear();
        _others.Clear();
    }
}
