using System.Text;

namespace Quorate.Client.Core;

/// <summary>
/// Chooses the replica that a partition's session dials next, so that it need not search all members (partitions.md §3.4). Attempts form
/// rounds, and a round tries each replica at most once.
/// </summary>
/// <param name="seed">Determines the ranking of members. All sessions of one client use the same seed.</param>
internal sealed class ReplicaRoute(ulong seed)
{
    /// <summary>While some replicas answer, only one round in this many also tries the silent ones and another member.</summary>
    private const int FullRoundInterval = 4;

    private readonly List<string> _tried = [];
    private readonly List<string> _answered = [];
    private string[] _replicas = [];
    private int _round;
    private int _searches;
    private bool _isFullRound;

    /// <summary>Gets the number of known replicas.</summary>
    public int Count => _replicas.Length;

    /// <summary>Gets whether a replica has answered at its reported address. Behind address translation, none ever does.</summary>
    public bool IsReachable { get; private set; }

    /// <summary>Replaces the replicas with those that a member has reported.</summary>
    public void Learn(IReadOnlyList<string> replicas) => _replicas = [.. replicas.Take(Limits.MaxMembers).OrderBy(Rank)];

    /// <summary>Records that a member has responded to a handshake, even if with a refusal.</summary>
    public void OnAnswered(string server)
    {
        if (!_replicas.Contains(server))
            return;
        IsReachable = true;
        if (!_answered.Contains(server))
            _answered.Add(server);
    }

    /// <summary>Records that a member serves the session. If that connection fails, the other replicas are tried first.</summary>
    public void OnServed(string server)
    {
        OnAnswered(server);
        _round = 0;
        _searches = 0;
        _isFullRound = false;
        _answered.Clear();
        _tried.Clear();
        _tried.Add(server);
    }

    /// <summary>Returns the next replica, or null if the session should try the next of its <paramref name="servers"/> addresses.</summary>
    public string? Next(int servers)
    {
        if (Count == 0)
            return null;
        if (Array.TrueForAll(_replicas, _tried.Contains))
        {
            // Any other member can report that the replicas have moved.
            int searches =
                !IsReachable ? servers
                : _isFullRound || _answered.Count == 0 ? 1
                : 0;
            if (_searches++ < searches)
                return null;
            BeginRound();
        }
        string next = _replicas.First(replica => !_tried.Contains(replica));
        _tried.Add(next);
        return next;
    }

    private void BeginRound()
    {
        _isFullRound = ++_round % FullRoundInterval == 0 || !Array.Exists(_replicas, _answered.Contains);
        _searches = 0;
        _tried.Clear();
        if (!_isFullRound)
            _tried.AddRange(_replicas.Except(_answered));
        _answered.Clear();
    }

    private ulong Rank(string address)
    {
        var hash = new Fingerprint();
        hash.Add(seed);
        hash.Add(Encoding.UTF8.GetBytes(address));
        return hash.Value;
    }
}
