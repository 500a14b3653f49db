using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// The time until which a session's grants are held. Any thread may check it, and the first one to find it expired ends it permanently.
/// Otherwise a late answer could make a grant appear held again after a caller saw it lost.
/// </summary>
internal sealed class Lease(long until)
{
    private const long Expired = long.MinValue;
    private long _until = until;

    /// <summary>Gets the time until which the lease has been extended.</summary>
    public long Until => Interlocked.Read(ref _until);

    public bool IsAlive
    {
        get
        {
            long until = Interlocked.Read(ref _until);
            while (until != Expired)
            {
                if (BootClock.Micros() < until)
                    return true;
                long seen = Interlocked.CompareExchange(ref _until, Expired, until);
                if (seen == until)
                    return false;
                until = seen;
            }
            return false;
        }
    }

    /// <summary>Extends the lease from the client's thread. Returns false if it has already ended.</summary>
    public bool Extend(long until)
    {
        long before = Interlocked.Read(ref _until);
        return before != Expired && (before == until || Interlocked.CompareExchange(ref _until, until, before) == before);
    }

    public void End() => Interlocked.Exchange(ref _until, Expired);
}
