namespace Quorate.Transport;

/// <summary>Logs which members are unreachable and why, and when they are back.</summary>
internal sealed class OutageLog(DeduplicatingLog eventLog, IMeshHandler handler)
{
    /// <summary>Logs an outage that lasts longer than a reconnect, and logs it again when its reason changes.</summary>
    /// <returns>The time at which to call it again.</returns>
    public long Poll(Peer peer, long now)
    {
        if (peer.IsEstablished || peer.Listed.Length == 0)
            return Instant.Never;
        if (peer.DownAt == Instant.Never)
            peer.DownAt = now;
        long due = peer.DownAt + (peer.WasUp ? LinkLimits.GoneMicros : LinkLimits.AbsentMicros);
        if (now < due)
            return due;
        if (peer.DownReason.Length > 0 && handler.DescribeQuorum(peer.Id) is { } attendance)
        {
            string what =
                !peer.WasUp ? "cannot be reached"
                : peer.LoggedGone ? "is still gone"
                : "is gone";
            string line = $"{peer.Name} ({peer.DownAddress}) {what}: {peer.DownReason}{Suffix(attendance)}";
            if (eventLog.Log(LogEvent.MemberGone, Severity.Warning, peer.Name, $"{peer.DownAddress}: {peer.DownReason}", line))
                peer.LoggedGone = true;
        }
        return Instant.Never;
    }

    public void OnReconnected(Peer peer, long now)
    {
        if (peer.LoggedGone)
        {
            string what = peer.WasUp ? $"is back after {(now - peer.DownAt + 500_000) / 1_000_000} s" : "is now reachable";
            eventLog.Log(
                LogEvent.MemberLinked,
                Severity.Info,
                peer.Name,
                what,
                $"{peer.Name} ({peer.Address}) {what}{Suffix(handler.DescribeQuorum(peer.Id))}"
            );
        }
        eventLog.Forget(peer.Name);
        peer.WasUp = true;
        peer.LoggedGone = false;
        peer.DownAt = Instant.Never;
        (peer.DownKind, peer.DownReason) = CloseReason.None;
    }

    private static string Suffix(string? attendance) => string.IsNullOrEmpty(attendance) ? "" : "; " + attendance;
}
