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

    /// <summary>The addresses at which the cluster has served this client, or that it has reported as those of its members.</summary>
    private string[] _addresses = [];

    /// <summary>The addresses at which another cluster has answered since the client's own cluster last did.</summary>
    private readonly List<string> _others = [];

    /// <summary>The addresses of the present members at which the cluster has answered.</summary>
    private readonly List<string> _reached = [];

    private string[] _members = [];
    private int _failedAttempts;
    private string _mismatched = "";

    /// <summary>Gets the id of the cluster, or 0 before a member has reported one.</summary>
    public ulong Id { get; private set; }

    /// <summary>Gets or sets whether the client never switches to another cluster, because it acts for a member of this one.</summary>
    public bool IsPermanent { get; set; }

    /// <summary>Gets a number that begins at 1 and rises whenever the cluster is replaced.</summary>
    public int Generation { get; private set; } = 1;

    /// <summary>Gets a description of an address that leads to another cluster, or an empty string.</summary>
    public string Mismatch { get; private set; } = "";

    /// <summary>Gets whether another cluster answers at the addresses of most members.</summary>
    public bool HasMostAddressesReplaced => 2 * _others.Count(Knows) > _members.Length;

    /// <summary>Gets the number of members whose addresses the cluster has reported.</summary>
    public int MemberCount => _members.Length;

    public bool IsOther(ulong id) => id != 0 && Id != 0 && id != Id;

    public bool Knows(string server) => _addresses.Contains(server);

    /// <summary>Determines whether the cluster has reported an address as that of a member.</summary>
    public bool IsReported(string server) => _members.Contains(server);

    /// <summary>Determines whether another cluster answers at the given addresses and at all members that were reached.</summary>
    public bool AreAllOther(IEnumerable<string> given) => given.Concat(_reached).All(_others.Contains);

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
        if (server == _mismatched)
            _mismatched = Mismatch = "";
    }

    public void OnAttemptFailed() => _failedAttempts++;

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
        if (_mismatched.Length > 0)
            return false;
        string advice = Knows(server)
            ? "The client will switch only if it detects that its original cluster has been replaced"
            : "Make sure that all addresses in the connection string belong to one cluster";
        (_mismatched, Mismatch) = (server, $"The client does not use {server}: {Describe(id)}. {advice}");
        return true;
    }

    /// <summary>Determines whether an address was the cluster's, and no member of it has answered in a whole round of attempts.</summary>
    public bool MayBeReplacedAt(string server, int servers) => !IsPermanent && Knows(server) && _failedAttempts >= servers;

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
