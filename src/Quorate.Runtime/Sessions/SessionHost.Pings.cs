using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Pings of typed clients. A client counts its time-out from the sending of a ping that was answered, so a member answers only when
/// whoever could end the session has heard of it since the ping came: a leader at the other side of a cut has not.
/// </summary>
internal sealed partial class SessionHost
{
    private readonly Queue<PingWait> _pings = new();
    private long _pingTokens;

    /// <param name="Connection">Whose it is.</param>
    /// <param name="Token">Names it to its connection.</param>
    /// <param name="Report">The first report that carries its keep-alive.</param>
    /// <param name="At">Micros when it came.</param>
    private readonly record struct PingWait(SessionConnection Connection, long Token, long Report, long At);

    public long Ping(SessionConnection connection)
    {
        Touch(connection);
        _pings.Enqueue(new PingWait(connection, ++_pingTokens, _reportNumber + 1, Now.Micros));
        IsCalled = true;
        return _pingTokens;
    }

    /// <summary>They are confirmed in the order in which they came.</summary>
    private void AnswerPings()
    {
        while (_pings.TryPeek(out var ping) && (ping.Connection.IsGone || IsConfirmed(ping)))
        {
            _pings.Dequeue();
            if (!ping.Connection.IsGone) ping.Connection.OnKept(ping.Token);
        }
    }

    private bool IsConfirmed(in PingWait ping)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PingAnsweredAtOnce)) return true;
#endif
        if (_standing.OrdersRequests) return Alone || _provenAt > ping.At;
        if (_prepare.IsOpen) return _standing.MayServeUntilMicros - _options.ServeWithoutLeaderMicros > ping.At;
        return _reportEchoed >= ping.Report;
    }

    /// <summary>
    /// What an earlier leader heard is nothing to the present one: 1 this member leads, judges its own clients and need not report them;
    /// 2 another one has led since before the ping came; 3 the next report would be echoed, and not carry the keep-alive.
    /// </summary>
    private void ReportPingsAgain()
    {
#if MUTANTS
        if (Mutants.On(Mutant.PingForgottenByNextLeader)) return;
#endif
        for (int left = _pings.Count; left > 0; left--)
        {
            var ping = _pings.Dequeue();
            if (ping.Connection.IsGone) continue;
            Touch(ping.Connection);
            _pings.Enqueue(ping with { Report = _reportNumber + 1 });
        }
    }
}
