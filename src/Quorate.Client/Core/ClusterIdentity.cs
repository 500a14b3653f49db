using Quorate.Kernel.Typed;

namespace Quorate.Client.Core;

/// <summary>
/// Tracks which cluster a client uses, and decides whether another cluster has replaced it (primitives.md §13). Only the core of the root
/// changes it. Other threads read <see cref="Id"/>, <see cref="Generation"/> and <see cref="Mismatch"/>.
/// </summary>
internal sealed class ClusterIdentity
{
    private const int MostAddresses = 256;

    /// <summary>The addresses at which the cluster has served this client, or that it has reported as those of its members.</summary>
    private readonly List<string> _addresses = [];

    /// <summary>Those of them at which another cluster has answered since the client's own cluster last did.</summary>
    private readonly List<string> _replaced = [];

    private int _members, _failedAttempts;
    private string _mismatched = "";

    /// <summary>Gets the id of the cluster, or 0 before a member has reported one.</summary>
    public ulong Id { get; private set; }

    /// <summary>Gets a number that begins at 1 and rises whenever the cluster is replaced.</summary>
    public int Generation { get; private set; } = 1;

    /// <summary>Gets a description of the last address that leads to an unrelated cluster, or an empty string.</summary>
    public string Mismatch { get; private set; } = "";

    public bool IsOther(ulong id) => id != 0 && Id != 0 && id != Id;

    public string Describe(ulong other) =>
        $"it belongs to cluster {ClusterIds.Format(other)}, and this client uses cluster {ClusterIds.Format(Id)}";

    /// <summary>Records that a member of the client's cluster has answered a greeting, even if with a refusal.</summary>
    public void OnAnswered(string server)
    {
        _failedAttempts = 0;
        _replaced.Clear();
        if (server == _mismatched) _mismatched = Mismatch = "";
    }

    public void OnAttemptFailed() => _failedAttempts++;

    /// <summary>Records the cluster that serves the client, and the addresses of its members.</summary>
    public void Learn(ulong id, int members, IEnumerable<string> addresses)
    {
        if (Id == 0) Id = id;
        _members = members;
        foreach (string address in addresses)
        {
            _addresses.Remove(address);
            _addresses.Add(address);
        }
        if (_addresses.Count > MostAddresses) _addresses.RemoveRange(0, _addresses.Count - MostAddresses);
    }

    /// <summary>Records that another cluster has answered at an address.</summary>
    /// <returns><see langword="true"/> if this has changed <see cref="Mismatch"/>: the address never led to the client's cluster.</returns>
    public bool OnOtherAnswered(string server, ulong id)
    {
        if (_addresses.Contains(server))
        {
            if (!_replaced.Contains(server)) _replaced.Add(server);
            return false;
        }
        if (_mismatched.Length > 0) return false;
        (_mismatched, Mismatch) = (server, $"The client does not use {server}: {Describe(id)}. List the members of one cluster only");
        return true;
    }

    /// <summary>
    /// Determines whether the cluster that answers at an address has replaced the client's. No member of the old one may have answered in
    /// a whole round of attempts. Unless most of its addresses lead to another cluster now, the session must have timed out as well.
    /// </summary>
    public bool IsReplacedAt(string server, int servers, bool hasSession) =>
        _replaced.Contains(server) && _failedAttempts >= servers && (!hasSession || 2 * _replaced.Count > _members);

    /// <summary>Begins a new generation. The id stays the same if the cluster was restored from a copy of its directories.</summary>
    public void Replace(ulong id)
    {
        (Id, _mismatched, Mismatch) = (id, "", "");
        Generation++;
        _replaced.Clear();
    }
}
