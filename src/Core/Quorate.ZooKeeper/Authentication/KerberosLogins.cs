namespace Quorate.ZooKeeper;

/// <summary>
/// Schedules the Kerberos logins of all connections (access.md §8). A token stays in its connection's input until its outcome is known, so
/// the clients' memory budget covers the waiting tokens, and later requests keep their order.
/// </summary>
internal sealed class KerberosLogins(IKerberos kerberos)
{
    public const int MaxRunning = 64;

    private readonly Queue<Login> _running = new();
    private readonly List<Login> _waiting = [];
    private long _lastNumber;

    /// <summary>Gets a value indicating whether a waiting login could start now.</summary>
    public bool IsDue => _waiting.Count > 0 && _running.Count < MaxRunning;

    public Login Open(ReplyingConnection client) => new(client, ++_lastNumber);

    /// <summary>Returns the outcome of a token, or null if the connection must present it again when it is resumed.</summary>
    public KerberosStep? Process(Login login, ReadOnlySpan<byte> token)
    {
        if (login.Outcome is { } outcome)
        {
            login.Outcome = null;
            return outcome;
        }
        if (login.IsQueued)
            return null;
        login.IsQueued = true;
        if (_running.Count == MaxRunning)
        {
            _waiting.Add(login);
            return null;
        }
        login.HasBegun = true;
        _running.Enqueue(login);
        kerberos.Begin(login.Number, token);
        return null;
    }

    public void Close(Login login)
    {
        if (login.IsQueued)
            _waiting.Remove(login);
        if (login.HasBegun)
            kerberos.End(login.Number);
    }

    public void Poll()
    {
        while (_running.Count > 0 && kerberos.Take(_running.Peek().Number) is { } step)
            Resume(_running.Dequeue(), step);
        int count = Math.Min(_waiting.Count, MaxRunning - _running.Count);
        for (int i = 0; i < count; i++)
            Resume(_waiting[i], null);
        _waiting.RemoveRange(0, count);
    }

    private static void Resume(Login login, KerberosStep? outcome)
    {
        login.Outcome = outcome;
        login.IsQueued = false;
        login.Client.RetryRequest();
    }

    internal sealed class Login(ReplyingConnection client, long number)
    {
        public ReplyingConnection Client { get; } = client;
        public long Number { get; } = number;
        public bool IsQueued { get; set; }
        public bool HasBegun { get; set; }
        public KerberosStep? Outcome { get; set; }
    }
}
