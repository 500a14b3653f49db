using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Quorate.Http;
using Quorate.Wire;

namespace Quorate.Cli.Http;

/// <summary>
/// Limits the connections of the HTTP port without ever shutting out a health probe or a metrics scrape. A new connection is always
/// accepted; at the limit, the connection that has been idle longest is closed for it. An idle one always exists, because requests other
/// than probes may occupy only <see cref="MaxBusy"/> connections.
/// </summary>
/// <param name="warn">Writes a warning to the log.</param>
/// <param name="isProbe">Recognizes the probes of a port whose paths are not those of the operation table.</param>
internal sealed class HttpConnections(Action<string> warn, Func<PathString, bool>? isProbe = null)
{
    public const int Max = 512;
    public const int MaxBusy = 480;

    private const long WarningPauseMillis = 60_000;

    private readonly Lock _gate = new();

    /// <summary>Oldest first. A connection that runs a probe stays here, so that a client cannot pin it by not reading the reply.</summary>
    private readonly LinkedList<ConnectionContext> _idle = new();
    private int _busy;
    private long _closed;
    private long _refused;
    private long _warnAt;

    /// <summary>The feature by which a request finds its connection. Its node is in the list only while it is idle.</summary>
    private sealed record Tracked(LinkedListNode<ConnectionContext> Node);

    /// <summary>Wraps the handling of a connection, including its TLS handshake.</summary>
    public ConnectionDelegate Track(ConnectionDelegate next) =>
        async connection =>
        {
            var tracked = new Tracked(new LinkedListNode<ConnectionContext>(connection));
            connection.Features.Set(tracked);
            if (Open(tracked) is { } oldest)
            {
                Warn();
                oldest.Abort();
            }
            try
            {
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                lock (_gate)
                {
                    if (tracked.Node.List is not null)
                        _idle.Remove(tracked.Node);
                }
            }
        };

    /// <summary>Wraps the handling of a request.</summary>
    public RequestDelegate Admit(RequestDelegate answer) =>
        async context =>
        {
            var tracked = context.Features.Get<Tracked>()!;
            if ((isProbe ?? IsProbe)(context.Request.Path))
            {
                lock (_gate)
                    MarkIdle(tracked);
                await answer(context).ConfigureAwait(false);
                return;
            }
            if (!TryBegin(tracked))
            {
                Warn();
                context.Response.Headers.Connection = "close";
                await Reply
                    .ErrorAsync(
                        context,
                        503,
                        $"the request was not processed, because {MaxBusy} HTTP requests are already in progress; try again"
                    )
                    .ConfigureAwait(false);
                return;
            }
            try
            {
                await answer(context).ConfigureAwait(false);
            }
            finally
            {
                lock (_gate)
                {
                    _busy--;
                    _idle.AddLast(tracked.Node);
                }
            }
        };

    private static bool IsProbe(PathString path) =>
        OperationTable.OfRoute(path.Value ?? "").Any(static row => row.Has(OperationTraits.Probe));

    /// <summary>Adds a connection, and returns the one that must close for it.</summary>
    private ConnectionContext? Open(Tracked tracked)
    {
        lock (_gate)
        {
            _idle.AddLast(tracked.Node);
            if (_idle.Count + _busy <= Max)
                return null;
            var oldest = _idle.First!.Value;
            _idle.RemoveFirst();
            _closed++;
            return oldest;
        }
    }

    private void MarkIdle(Tracked tracked)
    {
        if (tracked.Node.List is null)
            return;
        _idle.Remove(tracked.Node);
        _idle.AddLast(tracked.Node);
    }

    /// <summary>Fails also for a connection that has just been closed for another: its request must have no effect.</summary>
    private bool TryBegin(Tracked tracked)
    {
        lock (_gate)
        {
            if (tracked.Node.List is null || _busy == MaxBusy)
            {
                _refused++;
                return false;
            }
            _idle.Remove(tracked.Node);
            _busy++;
            return true;
        }
    }

    private void Warn()
    {
        string totals;
        lock (_gate)
        {
            if (Environment.TickCount64 < _warnAt)
                return;
            _warnAt = Environment.TickCount64 + WarningPauseMillis;
            totals = $"{_closed} idle connections closed, {_refused} requests refused";
        }
        warn(
            $"the HTTP port has reached its limit of {Max} connections or {MaxBusy} requests (since startup: {totals}). "
                + "Health probes and metrics are still answered. Look for clients that leak connections"
        );
    }
}
