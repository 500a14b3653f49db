using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Checks each handshake of a session, so that the client stays with its cluster or follows a successor (primitives.md §13).</summary>
internal sealed class ClusterGuard(
    MemberSession session,
    SessionChannel channel,
    MemberDialer dialer,
    ClientSettings settings,
    IEventLog log
)
{
    private readonly ClusterIdentity _identity = settings.Identity;

    /// <summary>Whether the client has refused an older state of its own cluster, whose versions may catch up later.</summary>
    private bool _hasSeenOlderState;

    private bool IsRoot => settings.Partition == 0;

    /// <summary>Disconnects from a member that has refused the client, if it belongs to another cluster.</summary>
    public bool TryLeave(ulong cluster, ClusterLabel? label, HandshakeResult result) =>
        TryLeaveOtherName(label, result) || TryLeaveOtherCluster(cluster, label, result);

    /// <summary>Disconnects from a member that has accepted the client, if it has another cluster or an older state.</summary>
    public bool TryLeave(in WelcomeFields welcome) =>
        TryLeaveOtherName(welcome.Label, HandshakeResult.Welcome)
        || TryLeaveOtherCluster(welcome.Cluster, welcome.Label, HandshakeResult.Welcome, welcome.Zxid, welcome.Addresses)
        || TryLeaveOlderState(welcome);

    /// <summary>Records that the client stays with the member that has accepted it.</summary>
    public void Accept(in WelcomeFields welcome)
    {
        if (welcome.Zxid < channel.Zxid || _hasSeenOlderState)
            OnStateWentBack(welcome.Cluster);
        if (IsRoot)
            _identity.OnServed(welcome.Label);
    }

    /// <summary>Disconnects if the member states another name than the client requires.</summary>
    private bool TryLeaveOtherName(ClusterLabel? label, HandshakeResult result)
    {
        Mutants.Swap(Mutant.ClientIgnoresClusterName, ref label, null);
        if (ClusterLabel.Mismatch(label?.Name, _identity.RequiredName) is not { } reason)
            return false;
        if (result == HandshakeResult.Welcome)
            CloseOtherSession();
        LogMismatchIf(_identity.Report(dialer.Server, reason + ". Check the name and the addresses in the connection string"));
        session.Disconnect(reason);
        return true;
    }

    /// <summary>Disconnects from a named cluster that has kept its id and lost data, as after a start from copied directories.</summary>
    private bool TryLeaveOlderState(in WelcomeFields welcome)
    {
        bool isOlder = IsRoot && welcome.Zxid < channel.Zxid;
        Mutants.Swap(Mutant.ClientFollowsOlderState, ref isOlder, false);
        if (!isOlder || _identity.AcceptsLowerTokens(welcome.Label))
            return false;
        const string Reason = "the cluster's state is older than what this client has seen";
        _hasSeenOlderState = true;
        CloseOtherSession();
        LogMismatchIf(_identity.ReportLowerTokens(dialer.Server, welcome.Cluster));
        session.Lose(Reason);
        session.Disconnect(Reason);
        return true;
    }

    private void LogMismatchIf(bool isNew)
    {
        if (isNew)
            log.Log(LogEvent.ClientOtherCluster, Severity.Error, _identity.Mismatch);
    }

    /// <summary>
    /// Disconnects if the member belongs to another cluster, whose handshake result says nothing about this session. The cluster id is 0 if
    /// the member reported none. The version and the addresses come from its Welcome.
    /// </summary>
    private bool TryLeaveOtherCluster(ulong cluster, ClusterLabel? label, HandshakeResult result, long zxid = 0, string addresses = "")
    {
        bool hasSession = session.LostAt != Instant.Never;
        if (!_identity.IsOther(cluster) && !IsOtherWithoutId(cluster, result, addresses, hasSession))
        {
            if (IsRoot)
                _identity.OnAnswered(dialer.Server);
            return false;
        }
        string reason = _identity.Describe(cluster);
        if (result == HandshakeResult.Welcome)
            CloseOtherSession();
        LogMismatchIf(IsRoot && _identity.OnOtherAnswered(dialer.Server, cluster));
        int servers = dialer.Servers.Count;
        bool isCandidate = IsRoot && result != HandshakeResult.NotServing && _identity.MayBeReplacedAt(dialer.Server, label, servers);
        bool isReplaced = isCandidate && _identity.IsReplacedBy(label, zxid - channel.Zxid, hasSession, settings.Servers, servers);
        if (isReplaced)
            Replace(cluster, $"{ClusterIdentity.NameOf(_identity.Id)} was replaced by {ClusterIdentity.NameOf(cluster)}");
        else if (isCandidate && result == HandshakeResult.Welcome && !_identity.AcceptsLowerTokens(label))
            LogMismatchIf(_identity.ReportLowerTokens(dialer.Server, cluster));

        // Only a Welcome shows whether the other cluster was recovered, and only a Hello without a session gets one.
        bool startsOver = isReplaced || (isCandidate && !hasSession && session.Id != 0);
        if (startsOver)
            session.ClearSession();
        session.Disconnect(reason);
        if (startsOver)
            dialer.RetryImmediately(channel.Now);
        return true;
    }

    /// <summary>
    /// Checks a member of an earlier release, which reports no id. Even at a known address, it belongs to the client's cluster only if it
    /// resumes the session or lists mostly known members. Until then it cannot end a session that may still be valid.
    /// </summary>
    private bool IsOtherWithoutId(ulong cluster, HandshakeResult result, string addresses, bool hasSession) =>
        cluster == 0
        && _identity.Id != 0
        && result switch
        {
            HandshakeResult.Welcome => session.Id == 0 && !_identity.AreMostKnown(addresses),
            HandshakeResult.UnknownSession or HandshakeResult.WrongPassword or HandshakeResult.Deleted => hasSession,
            _ => false,
        };

    private void CloseOtherSession()
    {
        channel.Send(channel.Begin(ClientFrame.Bye, out int frame), frame);
        channel.Connection!.Close();
        channel.Connection = null;
    }

    /// <summary>Handles a member that has accepted the client at a lower version than the client has seen.</summary>
    private void OnStateWentBack(ulong cluster)
    {
        if (IsRoot)
            Replace(cluster, "the cluster was wiped or restored: its state is older than what this client has seen");
        else if (session.Id == 0)
            channel.ResetHistory();
    }

    private void Replace(ulong cluster, string what)
    {
        log.Log(
            LogEvent.ClientOtherCluster,
            Severity.Error,
            $"{what} (detected at {dialer.Server}). The client now uses the new state: it loses its "
                + "locks and other grants, and reloads the data that it follows. Previously acknowledged writes may have been lost"
        );
        session.Lose("the cluster was replaced");
        _identity.Replace(cluster);
        _hasSeenOlderState = false;
        channel.ResetHistory();
        settings.OnReplaced?.Invoke();
    }
}
