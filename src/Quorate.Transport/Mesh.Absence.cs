namespace Quorate.Transport;

// Tracks and logs which members are unreachable, and why.
internal sealed partial class Mesh
{
    /// <summary>
    /// Describes a member with its address and the reason why its link is down, such as <c>member 2 (10.0.0.2:7101: connection
    /// refused)</c>.
    /// </summary>
    public string Describe(ReplicaId id)
    {
        var peer = _byId[id.Value];
        string name = NameOf(id);
        if (peer?.Address is not { } address)
            return peer is { Listed.Length: > 0 } ? $"{name} ({peer.Listed[0]})" : name;
        if (peer.IsEstablished || peer.DownReason.Length == 0)
            return $"{name} ({address})";
        // The port is irrelevant if the host does not exist.
        return $"{name} ({(peer.DownReason == LinkReasons.NoHost ? address[..address.LastIndexOf(':')] : peer.DownAddress)}: {peer.DownReason})";
    }

    /// <summary>Returns why the link to a member is down, or an empty string if it is up or the reason is unknown.</summary>
    public string DownReason(ReplicaId id) => _byId[id.Value] is { IsEstablished: false } peer ? peer.DownReason : "";

    private static string NameOf(ReplicaId id) => $"member {id.Value}";

    /// <summary>Records why the link is down. The reason is logged if the outage lasts.</summary>
    private static void SetDownReason(Peer peer, string reason)
    {
        peer.DownReason = LinkReasons.Normalize(reason);
        peer.DownAddress = peer.Address ?? "";
    }

    /// <summary>
    /// Logs an outage that lasts longer than a reconnect, and logs it again when its reason changes. Before the cluster exists, bootstrap
    /// reports the missing members instead.
    /// </summary>
    private void PollAbsence(Peer peer)
    {
        if (peer.IsEstablished || peer.Listed.Length == 0 || _identity.ClusterId == 0)
            return;
        if (peer.DownAt == Instant.Never)
            peer.DownAt = _now;
        long due = peer.DownAt + (peer.WasUp ? LinkLimits.GoneMicros : LinkLimits.AbsentMicros);
        if (_now < due)
            WakeAt(due);
        else if (peer.DownReason.Length > 0 && _handler.DescribeQuorum(peer.Id) is { } attendance)
        {
            string what =
                !peer.WasUp ? "cannot be reached"
                : peer.LoggedGone ? "is still gone"
                : "is gone";
            string line = $"{peer.Name} ({peer.DownAddress}) {what}: {peer.DownReason}{Suffix(attendance)}";
            if (_eventLog.Log(LogEvent.MemberGone, 2, peer.Name, $"{peer.DownAddress}: {peer.DownReason}", line))
                peer.LoggedGone = true;
        }
    }

    private static string Suffix(string? attendance) => string.IsNullOrEmpty(attendance) ? "" : "; " + attendance;

    private void OnReconnected(Peer peer)
    {
        if (peer.LoggedGone)
        {
            string what = peer.WasUp ? $"is back after {(_now - peer.DownAt + 500_000) / 1_000_000} s" : "is now reachable";
            _eventLog.Log(
                LogEvent.MemberLinked,
                1,
                peer.Name,
                what,
                $"{peer.Name} ({peer.Address}) {what}{Suffix(_handler.DescribeQuorum(peer.Id))}"
            );
        }
        _eventLog.Forget(peer.Name);
        peer.WasUp = true;
        peer.LoggedGone = false;
        peer.DownAt = Instant.Never;
        peer.DownReason = "";
    }
}
