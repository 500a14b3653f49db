namespace Quorate.Client.Core;

/// <summary>The member that runs in the client's process.</summary>
/// <param name="Address">Its address, which is one of <see cref="ClientSettings.Servers"/>.</param>
/// <param name="ClusterServing">Returns its cluster's id if it serves a partition, is up to date and will stay, or else 0.</param>
/// <param name="FindSubscribedTopic">Returns a topic whose messages a move of the root's session must not lose, or null.</param>
internal sealed record OwnMember(string Address, Func<int, ulong> ClusterServing, Func<string?> FindSubscribedTopic);

/// <summary>Decides when a session connects to the member in its own process (joining.md §10).</summary>
internal sealed class OwnMemberRoute(OwnMember own, ClientSettings settings)
{
    private const long CheckMicros = 500_000;

    // The consecutive checks that the member must pass. Their number doubles with each attempt that does not last.
    private const int MinChecks = 3;
    private const int MaxChecks = 96;
    private const long LastingMicros = 60_000_000;

    private const int PostponementsUntilWarning = 20;

    private int _required = MinChecks;
    private int _passed;
    private long _postponements;
    private long _usedSince = Instant.Never;
    private bool _wasDialed;
    private bool _hasReportedStay;

    public string Address => own.Address;

    /// <summary>Gets when <see cref="Check"/> is due, provided that a member serves the session.</summary>
    public long CheckAt { get; private set; }

    public bool IsPostponed => _postponements > 0;

    private bool Serves => own.ClusterServing(settings.Partition) is not 0 and var cluster && !settings.Identity.IsOther(cluster);

    /// <summary>Returns whether a session that <paramref name="server"/> serves should move to the local member now.</summary>
    public bool Check(string server, long now, IEventLog log)
    {
        if (now < CheckAt)
            return false;
        if (server == Address)
        {
            (_wasDialed, _usedSince, _passed, CheckAt) = (true, now, 0, Instant.Never);
            return false;
        }
        CheckAt = now + CheckMicros;
        _passed = Serves ? Math.Min(_passed + 1, _required) : 0;
        return _passed == _required && !MustStayForMessages(server, log);
    }

    /// <summary>Records that a move is due, but would interrupt a call.</summary>
    public void Postpone(string server, IEventLog log)
    {
        if (++_postponements == PostponementsUntilWarning)
            log.Log(
                LogEvent.ClientConnected,
                Severity.Warning,
                $"the client stays at {server} instead of returning to its own member, because it always has a message, a request or a "
                    + "large value in transit. It returns at the first pause"
            );
    }

    /// <summary>Makes the check for a postponed move due at once.</summary>
    public void Resume(long now) => (_postponements, CheckAt) = (0, now);

    private bool MustStayForMessages(string server, IEventLog log)
    {
        if (settings.Partition != 0 || own.FindSubscribedTopic() is not { } topic)
            return false;
        if (!_hasReportedStay)
            log.Log(
                LogEvent.ClientConnected,
                Severity.Warning,
                $"the client stays at {server} instead of returning to its own member, because it could miss a message on the topic "
                    + $"\"{topic}\" while it reconnects. If that is acceptable, subscribe through Messages.WithLossTolerance()"
            );
        _hasReportedStay = true;
        return true;
    }

    /// <summary>Records the end of a connection or of an attempt.</summary>
    public void OnDisconnected(long now)
    {
        if (_usedSince <= now - LastingMicros)
            _required = MinChecks;
        if (CheckAt == Instant.Never)
            CheckAt = now;
        (_usedSince, _hasReportedStay, _postponements) = (Instant.Never, false, 0);
    }

    /// <summary>Returns whether the next attempt goes to the local member, and counts it. Only the first one needs no checks.</summary>
    public bool TryDial()
    {
        if ((_wasDialed && _passed < _required) || !Serves)
            return false;
        if (_wasDialed)
            _required = Math.Min(2 * _required, MaxChecks);
        (_wasDialed, _passed) = (true, 0);
        return true;
    }
}
