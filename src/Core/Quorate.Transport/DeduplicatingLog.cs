namespace Quorate.Transport;

/// <summary>Logs each problem with a peer once instead of at every redial, until the peer's link is established again.</summary>
internal sealed class DeduplicatingLog(IEventLog eventLog)
{
    private const int MaxEntries = 128;
    private readonly List<(string About, string What)> _logged = [];

    /// <summary>Logs a refusal once. <paramref name="what"/> is compared, so it must not vary between attempts.</summary>
    public bool Log(Severity level, string about, string what) => Log(LogEvent.MemberRefused, level, about, what, $"{about}: {what}");

    /// <summary>Logs <paramref name="line"/> unless the same problem was logged before.</summary>
    public bool Log(LogEvent kind, Severity level, string about, string what, string line)
    {
        if (_logged.Contains((about, what)))
            return false;
        if (_logged.Count == MaxEntries)
            _logged.RemoveAt(0);
        _logged.Add((about, what));
        eventLog.Log(kind, level, line);
        return true;
    }

    public void Forget(string about)
    {
        for (int i = _logged.Count - 1; i >= 0; i--)
            if (_logged[i].About == about)
                _logged.RemoveAt(i);
    }
}
