namespace Quorate.Client;

/// <summary>
/// Until when what a session holds is held. Any thread asks it; whoever first finds it over ends it for all. Without that a caller could
/// read "lost", and "held" a moment later, when an answer that had been on its way is counted.
/// </summary>
internal sealed class Lease(long until)
{
    private const long Over = long.MinValue;
    private long _until = until;

    public bool IsAlive
    {
        get
        {
            long until = Interlocked.Read(ref _until);
            while (until != Over)
            {
                if (ClientClock.Micros() < until) return true;
                long seen = Interlocked.CompareExchange(ref _until, Over, until);
                if (seen == until) return false;
                until = seen;
            }
            return false;
        }
    }

    /// <summary>From the client's thread. False: it is over.</summary>
    public bool Extend(long until)
    {
        long before = Interlocked.Read(ref _until);
        return before != Over && (before == until || Interlocked.CompareExchange(ref _until, until, before) == before);
    }

    public void End() => Interlocked.Exchange(ref _until, Over);
}
