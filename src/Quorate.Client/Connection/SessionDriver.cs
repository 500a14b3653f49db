using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>
/// Runs all sessions of one client, and the connections that they share, on one client loop (partitions.md §3.2). It joins the loop with
/// its first session, and ends with its last.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The loop's thread disposes the network when the last session ends.")]
internal sealed class SessionDriver : ILoopClient
{
    private readonly ClientNetwork _sockets;
    private readonly ConcurrentQueue<Action> _posted = new();
    private readonly List<PartitionSession> _sessions = [];

    /// <summary>The sessions that have had no turn yet. Its lock also guards joining the loop and ending.</summary>
    private readonly List<PartitionSession> _joining = [];

    private ClientLoop? _loop;
    private volatile bool _hasJoining;
    private int _hasWork;
    private long _nextWake;
    private bool _hasInput;

    /// <summary>Creates the driver. <paramref name="through"/> may wrap the network of sockets.</summary>
    public SessionDriver(SslClientAuthenticationOptions? tls, Func<INetwork, Action<Action>, INetwork>? through)
    {
        _sockets = new ClientNetwork(Post, tls);
        Network = new SharedConnections(
            through?.Invoke(_sockets, Post) ?? _sockets,
            RandomNumberGenerator.GetInt32(SharedConnections.PingSlots)
        );
    }

    /// <summary>Gets the network for the cores of the sessions. Used only on the client's thread.</summary>
    public SharedConnections Network { get; }

    public bool HasEnded { get; private set; }

    /// <summary>Starts a session from any thread. Returns false if all earlier sessions have ended, and the driver with them.</summary>
    public bool TryAdd(PartitionSession session)
    {
        lock (_joining)
        {
            if (HasEnded)
                return false;
            _joining.Add(session);
            _hasJoining = true;
            if (_loop is null)
            {
                _loop = ClientLoop.Reserve();
                _loop.Join(this);
            }
        }
        OnWorkPosted();
        return true;
    }

    /// <summary>Requests a turn. Any thread may call it after posting work for a session.</summary>
    public void OnWorkPosted()
    {
        Volatile.Write(ref _hasWork, 1);
        _loop?.OnWorkPosted();
    }

    /// <inheritdoc cref="AnsweredCalls.Add"/>
    public void ResumeCaller(IThreadPoolWorkItem call, bool batchesRequests) => _loop!.ResumeCaller(call, batchesRequests);

    public long PrepareWait(PolledSockets sockets) => _sockets.PrepareWait(sockets) ? _nextWake : 0;

    public void Receive(Instant now, PolledSockets sockets)
    {
        _hasInput = _sockets.IsReady(sockets);
        if (!_hasInput)
            return;
        BeginTurn(now);
        Try(static driver => driver._sockets.Read());
    }

    public void Process(Instant now)
    {
        if (!_hasInput && _nextWake > now.Micros && Volatile.Read(ref _hasWork) == 0)
            return;
        Interlocked.Exchange(ref _hasWork, 0); // work that is posted from here on requests another turn
        if (_hasJoining)
            TakeJoining(now);
        if (!_hasInput)
            BeginTurn(now);
        Try(static driver => driver.RunPosted());
        foreach (var session in _sessions)
            session.Process(now, _hasInput);
        Try(static driver => driver.Send());
        _sessions.RemoveAll(static session => session.TryEnd());
        _nextWake = Network.HasWork ? 0 : Instant.Never;
        foreach (var session in _sessions)
            _nextWake = Math.Min(_nextWake, session.NextWake);
        if (_sessions.Count == 0)
            End();
    }

    private void Post(Action work)
    {
        _posted.Enqueue(work);
        OnWorkPosted();
    }

    /// <summary>Every session checks its timeout before anything is read, because any socket may have bytes for it.</summary>
    private void BeginTurn(Instant now)
    {
        Network.BeginTurn(now);
        foreach (var session in _sessions)
            session.BeginTurn(now);
    }

    private void TakeJoining(Instant now)
    {
        int known = _sessions.Count;
        lock (_joining)
        {
            _sessions.AddRange(_joining);
            _joining.Clear();
            _hasJoining = false;
        }
        for (int i = known; i < _sessions.Count; i++)
            _sessions[i].BeginTurn(now);
        if (_sessions.Count > 1)
            Network.Share();
    }

    private void RunPosted()
    {
        while (_posted.TryDequeue(out var work))
            work();
    }

    private void Send()
    {
        Network.Poll();
        _sockets.Flush();
    }

    /// <summary>Runs work on the connections. If it throws, their state is unknown, so every session fails.</summary>
    private void Try(Action<SessionDriver> work)
    {
        try
        {
            work(this);
        }
        catch (Exception broken)
        {
            foreach (var session in _sessions)
                session.Fail(broken);
        }
    }

    private void End()
    {
        lock (_joining)
            HasEnded = _joining.Count == 0;
        if (HasEnded)
            _sockets.Dispose();
    }
}
