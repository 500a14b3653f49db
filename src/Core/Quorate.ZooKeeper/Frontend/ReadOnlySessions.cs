using System.Buffers.Binary;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>Keeps the sessions of read-only mode, which own nothing and never enter the log (zookeeper.md §2.9).</summary>
internal sealed class ReadOnlySessions(IReadOnlyMode mode, ISessions sessions)
{
    /// <summary>The number of sessions that may outlive their connections. Any further one ends with its connection.</summary>
    public const int MaxDetached = 4096;

    /// <summary>The top byte of an id. In a replicated session it is a member's id, which is never 255.</summary>
    private const long IdPrefix = -1L << 56;
    private const int PasswordBytes = 16;
    private const long CheckMicros = 500_000;

    private readonly SortedDictionary<long, Entry> _entries = [];
    private int _detached;
    private long _nextCheck;

    private sealed class Entry(long id, UInt128 password)
    {
        public long Id => id;
        public UInt128 Password => password;
        public ReplyingConnection? Client { get; set; }
        public long TimeoutMicros { get; set; }
        public long TouchedAt { get; set; }
        public long ExpiresAt => (Client?.TouchedAt ?? TouchedAt) + TimeoutMicros;
    }

    public bool IsActive => mode.IsActive;
    public int Count => _entries.Count;
    public long NextWake => Count > 0 ? _nextCheck : Instant.Never;

    /// <summary>Answers a handshake, or closes the connection so that the client tries another member.</summary>
    public void Connect(ReplyingConnection client, in ConnectRequest request, int timeoutMillis)
    {
        if (!request.AllowsReadOnly)
            client.RejectSession(ClosingReasons.NeedsQuorum);
        else if (request.Session != 0 && MayBeReplicated(request.Session))
            client.RejectSession(ClosingReasons.ReplicatedSession);
        else if (request.LastZxidSeen > sessions.LastZxid)
            client.RejectSession(ClosingReasons.ReadOnlyBehind);
        else if (request.Session == 0)
            Attach(client, Open(), timeoutMillis);
        else if (!_entries.TryGetValue(request.Session, out var entry))
            client.OnHandshake(new AttachResult { Status = AttachStatus.UnknownSession });
        else if (request.Password.Length != PasswordBytes || BinaryPrimitives.ReadUInt128LittleEndian(request.Password) != entry.Password)
            client.OnHandshake(new AttachResult { Status = AttachStatus.WrongPassword });
        else
            Attach(client, entry, timeoutMillis);
    }

    public void Detach(ReplyingConnection client)
    {
        if (!_entries.TryGetValue(client.SessionId, out var entry) || entry.Client != client)
            return;
        (entry.Client, entry.TouchedAt) = (null, client.TouchedAt);
        if (++_detached > MaxDetached)
            Close(entry.Id);
    }

    public void Close(long session)
    {
        if (_entries.Remove(session, out var entry) && entry.Client is null)
            _detached--;
    }

    public void Poll(Instant now)
    {
        if (Count == 0)
            return;
        if (!IsActive)
            EndSessions(Instant.Never, ClosingReasons.ReadOnlyEnded);
        else if (now.Micros >= _nextCheck)
            EndSessions(now.Micros, ClosingReasons.ReadOnlyExpired);
    }

    private void EndSessions(long expiredBy, string reason)
    {
        _nextCheck = sessions.Now.Micros + CheckMicros;
        foreach (var entry in _entries.Values.Where(e => e.ExpiresAt <= expiredBy).ToArray())
        {
            Close(entry.Id);
            entry.Client?.Disconnect(reason);
        }
    }

    /// <summary>Checks an id. An imported session can have any prefix, but every replica has known it from the start.</summary>
    private bool MayBeReplicated(long id) => (id & IdPrefix) != IdPrefix || sessions.Knows(id);

    private Entry Open()
    {
        Span<byte> random = stackalloc byte[PasswordBytes + sizeof(long)];
        mode.Seed.Fill(random);
        long id = IdPrefix | BinaryPrimitives.ReadInt64LittleEndian(random[PasswordBytes..]);
        while (_entries.ContainsKey(id) || sessions.Knows(id))
            id = IdPrefix | (id + 1);
        _detached++;
        return _entries[id] = new Entry(id, BinaryPrimitives.ReadUInt128LittleEndian(random));
    }

    private void Attach(ReplyingConnection client, Entry entry, int timeoutMillis)
    {
        var older = entry.Client;
        (entry.Client, entry.TimeoutMicros) = (client, timeoutMillis * Instant.MicrosPerMilli);
        if (older is null)
            _detached--;
        else
            older.Disconnect(ClosingReasons.ReadOnlyMoved);
        client.TouchedAt = sessions.Now.Micros;
        Span<byte> password = stackalloc byte[PasswordBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(password, entry.Password);
        client.OnHandshake(
            new AttachResult
            {
                Status = AttachStatus.Attached,
                Session = entry.Id,
                Password = password,
                TimeoutMillis = timeoutMillis,
            }
        );
    }
}
