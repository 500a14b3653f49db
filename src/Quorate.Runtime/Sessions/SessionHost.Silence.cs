using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// A member whose proof is late says nothing for a while, before it hangs its clients up (sessions.md §6.2). Members that wait for a
/// processor hear each other late, and a client that heard nothing for a second has lost nothing.
/// </summary>
internal sealed partial class SessionHost
{
    /// <summary>So often a silent member looks whom it must hang up: well within what a session is given beside its time-out.</summary>
    private const long LookMicros = 50_000;

    private bool _isSilent;
    private long _nextLook;

    public bool IsSilent
    {
        get
        {
            bool silent = _isSilent;
            Mutants.Swap(Mutant.ClientsReadUnproven, ref silent, false);
            return silent;
        }
    }

    /// <summary>Longer than an election takes among busy members. Who is cut off for good is to find another member soon.</summary>
    private long SilentMicros => 2 * _options.ServeWithoutLeaderMicros;

    /// <summary>Nothing but a proof is wanting, and it is not late enough to say that none will come.</summary>
    private bool MayBeSilent()
    {
        long since = _standing.MayServeUntilMicros;
        return !_installing && Now.Micros >= since && Now.Micros < since + SilentMicros && Configuration.Names(Self, _origin.Directory)
            && AppliedRecently() && LetsIn();
    }

    /// <summary>
    /// A session ends when its time-out and twice ServeWithoutLeader have passed since the last keep-alive that was heard of, and its
    /// client must know by then. Most clients have spoken lately, and so have long; who says little must be hung up sooner.
    /// </summary>
    private void HangUpWhoMustHear()
    {
        if (Now.Micros < _nextLook) return;
        _nextLook = Now.Micros + LookMicros;
        long proven = _standing.MayServeUntilMicros - _options.ServeWithoutLeaderMicros;
        for (int i = _live.Count - 1; i >= 0; i--)
        {
            var c = _live[i];
            long heard = c.TouchedAt <= proven ? c.TouchedAt : c.TouchedBefore;
            long until = heard + c.TimeoutMillis * Instant.MicrosPerMilli + _options.ServeWithoutLeaderMicros;
            if (c.Session != 0 && Now.Micros >= until) HangUp(c, NotServingReason);
        }
    }

    /// <summary>
    /// Two times at which a client spoke, so far apart that whoever could end the session has heard of one, however lately this member was
    /// proven to serve.
    /// </summary>
    private void NoteTouch(SessionConnection connection)
    {
        if (Now.Micros - connection.TouchedAt < _options.ServeWithoutLeaderMicros) return;
        connection.TouchedBefore = connection.TouchedAt;
        connection.TouchedAt = Now.Micros;
    }
}
