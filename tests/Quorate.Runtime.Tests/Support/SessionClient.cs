using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Tests.Support;

/// <summary>A client's connection without a socket. It records the calls of the session layer in order.</summary>
internal sealed class SessionClient : SessionConnection
{
    private readonly ISessions _sessions;

    public SessionClient(ISessions sessions) => _sessions = sessions;

    public List<string> Received { get; } = [];
    public string? DisconnectReason { get; private set; }
    public AttachStatus? Verdict { get; private set; }
    public byte[] Password { get; private set; } = [];
    public bool IsAttached => Verdict == AttachStatus.Attached && DisconnectReason is null;
    public bool IsSilent => Received.Count == 0;
    public bool IsZooKeeper { get; set; }
    public override bool ExpiresAtTimeout => IsZooKeeper;

    public static SessionClient Open(ISessions sessions, int timeoutMillis = 4000)
    {
        var client = new SessionClient(sessions);
        sessions.Open(client, timeoutMillis);
        return client;
    }

    /// <summary>Attaches the same session over a new connection at the specified member.</summary>
    public SessionClient MoveTo(ISessions sessions, int timeoutMillis = 4000)
    {
        var client = new SessionClient(sessions);
        sessions.Attach(client, Session, Password, timeoutMillis);
        return client;
    }

    public void Write(string text) => _sessions.Write(this, System.Text.Encoding.UTF8.GetBytes(text));

    public void Close() => _sessions.CloseSession(this);

    public void Touch() => _sessions.Touch(this);

    public long Ping() => _sessions.Ping(this);

    public void Leave() => _sessions.Gone(this);

    public override void OnHandshake(in AttachResult result)
    {
        Verdict = result.Status;
        Password = result.Password.ToArray();
        Received.Add($"handshake {result.Status}");
    }

    public override void BeforeApply() => Received.Add("before");

    public override void OnApplied(long zxid, ReadOnlySpan<byte> result) =>
        Received.Add("applied " + System.Text.Encoding.UTF8.GetString(result));

    public override void OnSynced(long token) => Received.Add("synced");

    public override void OnKept(long token) => Received.Add("kept " + token);

    public override void Disconnect(string reason) => DisconnectReason = reason;
}
