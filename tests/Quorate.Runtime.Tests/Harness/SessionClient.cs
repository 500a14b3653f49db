using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Tests.Harness;

/// <summary>A client's connection without a wire: what the sessions told it, in order.</summary>
internal sealed class SessionClient : SessionConnection
{
    private readonly ISessions _sessions;

    public SessionClient(ISessions sessions) => _sessions = sessions;

    public List<string> Heard { get; } = [];
    public string? HungUp { get; private set; }
    public AttachStatus? Verdict { get; private set; }
    public byte[] Password { get; private set; } = [];
    public bool Welcomed => Verdict == AttachStatus.Attached && HungUp is null;
    public bool IsSilent => Heard.Count == 0;

    public static SessionClient Open(ISessions sessions, int timeoutMillis = 4000)
    {
        var client = new SessionClient(sessions);
        sessions.Open(client, timeoutMillis);
        return client;
    }

    /// <summary>The same session over a new connection, at this member.</summary>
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
        Heard.Add($"handshake {result.Status}");
    }

    public override void BeforeApply() => Heard.Add("before");

    public override void OnApplied(long zxid, ReadOnlySpan<byte> result) =>
        Heard.Add("applied " + System.Text.Encoding.UTF8.GetString(result));

    public override void OnSynced(long token) => Heard.Add("synced");

    public override void OnKept(long token) => Heard.Add("kept " + token);

    public override void Disconnect(string reason) => HungUp = reason;
}
