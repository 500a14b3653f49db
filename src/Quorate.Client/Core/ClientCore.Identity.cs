using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>What the core does when it meets another cluster, or its own one with an earlier state (primitives.md §13).</summary>
internal sealed partial class ClientCore
{
    /// <summary>A recovered cluster continues far more than this above every version of its predecessor.</summary>
    private const long RecoveryJump = 1L << 44;

    private readonly ClusterIdentity _identity;

    /// <summary>The generation of the cluster in which this core was created. Only the root's core outlasts it.</summary>
    private readonly int _generation;

    /// <summary>Identifies the sequence of versions that this core has seen. Versions of different histories cannot be compared.</summary>
    private object _history = new();

    /// <summary>Gets whether this core of a partition has ended because its cluster was replaced. It counts as deleted, too.</summary>
    public bool IsReplaced { get; private set; }

    private bool IsRoot => _settings.Partition == 0;

    /// <summary>Adds the addresses that the connected member has reported, with commas between them.</summary>
    internal void LearnAddresses(string addresses, ulong cluster = 0)
    {
        var usable = _servers.Learn(addresses, Server);
        if (!IsRoot) return;
        _identity.Learn(cluster, addresses, [.. usable, Server]);
        _identity.OnAnswered(Server); // the list may name this member for the first time
    }

    /// <summary>Ends the connection if the member belongs to another cluster, whose verdict says nothing about this session.</summary>
    /// <param name="cluster">The id that the member has reported, or 0.</param>
    /// <param name="verdict">Its answer to the greeting.</param>
    /// <param name="zxid">The version in its welcome.</param>
    /// <param name="addresses">The addresses in its welcome.</param>
    private bool TryLeaveOtherCluster(ulong cluster, Verdict verdict, long zxid = 0, string addresses = "")
    {
        bool hasSession = LostAt != Instant.Never;
        if (!_identity.IsOther(cluster) && !IsOtherWithoutId(cluster, verdict, addresses, hasSession))
        {
            if (IsRoot) _identity.OnAnswered(Server);
            return false;
        }
        string reason = _identity.Describe(cluster);
        if (verdict == Verdict.Welcome) CloseOtherSession();
        if (IsRoot && _identity.OnOtherAnswered(Server, cluster)) _notes.Note(NoteKind.ClientOtherCluster, 3, _identity.Mismatch);
        bool isCandidate = IsRoot && verdict != Verdict.NotServing && _identity.MayBeReplacedAt(Server, _servers.Count);
        bool isReplaced = isCandidate && (_identity.HasMostAddressesReplaced
            || (!hasSession && (zxid - _zxid >= RecoveryJump || _identity.AreAllOther(_settings.Servers))));
        if (isReplaced) Replace(cluster, $"cluster {ClusterIds.Format(_identity.Id)} was replaced by cluster {ClusterIds.Format(cluster)}");

        // Only a welcome shows whether the other cluster was recovered, and only a greeting without a session gets one.
        bool startsOver = isReplaced || (isCandidate && !hasSession && _session != 0);
        if (startsOver) ForgetSession();
        HangUp(reason);
        if (startsOver) (_failures, _dialAt) = (0, _now.Micros);
        return true;
    }

    /// <summary>
    /// Checks a member of an earlier release, which reports no id. Even at a known address, it belongs to the client's cluster only if it
    /// resumes the session or lists one of the cluster's members. Until then it cannot end a session that may still be valid.
    /// </summary>
    private bool IsOtherWithoutId(ulong cluster, Verdict verdict, string addresses, bool hasSession) =>
        cluster == 0 && _identity.Id != 0 && verdict switch
        {
            Verdict.Welcome => _session == 0 && !_identity.SharesMember(addresses),
            Verdict.UnknownSession or Verdict.WrongPassword or Verdict.Deleted => hasSession,
            _ => false,
        };

    private void CloseOtherSession()
    {
        var w = _connection!.Output;
        TypedFrames.End(w, TypedFrames.Begin(w, (byte)ClientFrame.Bye));
        _connection.Flush();
        _connection.Close();
        _connection = null;
    }

    /// <summary>Handles a member that has welcomed the client at a lower version than the client has seen.</summary>
    private void OnStateWentBack(ulong cluster)
    {
        if (IsRoot) Replace(cluster, "the cluster has an earlier state than this client has seen, so it was wiped or restored");
        else if (_session == 0) (_zxid, _history) = (0, new object());
    }

    private void Replace(ulong cluster, string what)
    {
        _notes.Note(NoteKind.ClientOtherCluster, 3, $"{what}, as {Server} shows. The client continues there: it loses what it held, and "
            + "reloads what it follows. Writes that were acknowledged before may be gone");
        Lose("the cluster was replaced");
        _identity.Replace(cluster);
        (_zxid, _history) = (0, new object());
        _settings.OnReplaced?.Invoke();
    }

    /// <summary>Ends the core of a partition whose cluster was replaced. Its number may mean another partition there.</summary>
    private void EndIfReplaced()
    {
        if (IsRoot || _closing || _generation == _identity.Generation) return;
        IsReplaced = true;
        EndDeleted("the cluster was replaced");
    }

    private bool IsOutdated(Call call) => call.Generation != 0 && call.Generation != _identity.Generation;
}
