using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography;
using Quorate.Client.Core;
using Quorate.Wire.Platform;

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

    /// <summary>The time of the next attempt to restart after an exception, or null while the driver runs.</summary>
    private long? _restartAt;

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
            if (_loop is null)
            {
                _loop = ClientLoop.Reserve();
                _loop.Join(this);
            }
            _joining.Add(session);
            _hasJoining = true;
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

    public long PrepareWait(PolledSockets sockets) => _restartAt ?? (_sockets.PrepareWait(sockets) ? _nextWake : 0);

    public void Receive(Instant now, PolledSockets sockets)
    {
        _hasInput = _restartAt is null && _sockets.IsReady(sockets);
        if (!_hasInput)
            return;
        BeginTurn(now);
        _sockets.Read();
    }

    /// <summary>Interrupts every session, because the state of the connections is unknown.</summary>
    public void Fail(Exception broken)
    {
        _restartAt = BootClock.Micros() + ClientShortage.RetryMicros;
        foreach (var session in _sessions)
            session.Fail(broken);
    }

    public void Process(Instant now)
    {
        if (_restartAt <= now.Micros)
            Restart(now);
        if (_restartAt is not null || (!_hasInput && _nextWake > now.Micros && Volatile.Read(ref _hasWork) == 0))
            return;
        Interlocked.Exchange(ref _hasWork, 0); // work that is posted from here on requests another turn
        if (_hasJoining)
            TakeJoining(now);
        if (!_hasInput)
            BeginTurn(now);
        RunPosted();
        foreach (var session in _sessions)
            session.Process(now, _hasInput);
        Send();
        for (int i = 0; i < _sessions.Count; i++)
            if (_sessions[i].TryEnd())
                _sessions.RemoveAt(i--);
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

    private void Restart(Instant now)
    {
        _restartAt = now.Micros + ClientShortage.RetryMicros;
        if (ClientThreads.Losses.HasPending)
            return; // ending the old sessions would release grants whose holders have not been notified
        if (!ClientShortage.CanAllocate())
            return; // the runtime aborts if a caller that the restart wakes cannot record its exception (hosts.md §3)
        _sockets.Dispose();
        Network.Abort();
        foreach (var session in _sessions)
            session.Restart(now);
        _restartAt = null;
        _nextWake = 0;
    }

    private void End()
    {
        lock (_joining)
            HasEnded = _joining.Count == 0;
        if (HasEnded)
            _sockets.Dispose();
    }
}
