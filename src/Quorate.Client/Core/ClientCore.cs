using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// A client of Quorate's typed primitives: pumped, seeded, without a thread. It finds a member that serves, keeps one session over all of
/// them, and says by its own clock when that is lost. Each turn of its owner is <see cref="BeginTurn"/>, then the network's callbacks, then
/// <see cref="Pump"/>.
/// This part: its surface, and its connection. Others: .Session, .Commands, .Lines, .Questions.
/// </summary>
internal sealed partial class ClientCore : IConnectionOwner
{
    private enum Stage : byte
    {
        /// <summary>Waits for the time to dial.</summary>
        Away,
        Dialling,

        /// <summary>Hello was said.</summary>
        Greeting,
        Serving,

        /// <summary>Bye was said.</summary>
        Parting,
        Over,
    }

    private readonly INetwork _network;
    private readonly ClientSettings _settings;
    private readonly INotes _notes;
    private readonly ServerList _servers;
    private readonly AddressQuestion? _addresses;
    private Prng _prng;
    private Stage _stage;
    private Connection? _connection;
    private int _failures;
    private long _dialAt, _giveUpAt = Instant.Never, _closeBy = Instant.Never;
    private Instant _now;

    public ClientCore(INetwork network, ClientSettings settings, INotes notes)
    {
        _network = network;
        _settings = settings;
        _notes = notes;
        if (settings.Servers.Count == 0) throw new ArgumentException("a client needs at least one address", nameof(settings));
        _prng = new Prng(settings.Seed);
        _servers = new ServerList(settings.Servers, (int)_prng.Below(settings.Servers.Count));
        if (settings.WatchesAddresses) _addresses = new AddressQuestion(this);
        (_identity, _generation) = (settings.Identity, settings.Identity.Generation);
        _timeoutMicros = settings.SessionTimeoutMillis * Instant.MicrosPerMilli;
        _presence = settings.Presence;
    }

    /// <summary>Monotone microseconds at which <see cref="Pump"/> must be called at the latest.</summary>
    public long NextWake { get; private set; }

    /// <summary>A member serves this client now.</summary>
    public bool IsServed => _stage == Stage.Serving;

    /// <summary><see cref="Close"/> was called.</summary>
    public bool IsClosed => _closing;

    /// <summary>It was closed, and the members know it or cannot be reached.</summary>
    public bool IsOver => _stage == Stage.Over;

    /// <summary>Where it is connected, or tried last.</summary>
    public string Server { get; private set; } = "";

    /// <summary>Why no member serves it; empty while one does.</summary>
    public string Trouble { get; private set; } = "";

    /// <summary>A turn begins: what is lost by now is lost before anything that arrived is read.</summary>
    public void BeginTurn(Instant now)
    {
        _now = now;
        EndIfReplaced();
        if (now.Micros >= LostAt) Lose("no member with a quorum answered for the session timeout");
    }

    /// <summary>Does what is due. Returns <see cref="NextWake"/>.</summary>
    public long Pump(Instant now)
    {
        BeginTurn(now);
        if (_closeBy <= now.Micros) End();
        if (_stage == Stage.Away && _dialAt <= now.Micros) Dial();
        if (_giveUpAt <= now.Micros) HangUp(_stage == Stage.Serving ? "it does not answer" : "it did not answer in time");
        EndCalls();
        if (_stage == Stage.Serving)
        {
            if (_pingAt <= now.Micros) Ping();
            MakeDelayed();
            SendDue();
        }
        return NextWake = Wake();
    }

    /// <summary>
    /// Gives back at once whatever is held, and ends the session. What waits ends with <see cref="PlaceEnd.Closed"/>. No new calls after
    /// it. Members that are away get a moment to come back; without them the session's time-out ends it.
    /// </summary>
    public void Close()
    {
        if (_closing) return;
        _closing = true;
        EndAllCalls();
        EndRegistrations();
        EndCommands();
        if (_session == 0) End();
        else if (_stage == Stage.Serving) SayBye();
        _closeBy = _now.Micros + Patience;
    }

    void IConnectionOwner.OnConnected(Connection connection)
    {
        if (connection == _connection) SayHello();
    }

    int IConnectionOwner.OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        while (connection == _connection)
        {
            var frame = TypedFrames.Next(bytes[used..], out bool broken);
            if (broken) HangUp(ClientLimits.NotQuorate);
            if (frame.IsEmpty) break;
            used += 4 + frame.Length;
            if (!Hear(frame)) HangUp("it sent a frame that this client cannot read: is one of the two much older?");
        }
        return connection == _connection ? used : bytes.Length;
    }

    void IConnectionOwner.OnClosed(Connection connection, string reason)
    {
        if (connection != _connection) return;
        _connection = null;
        Gone(reason);
    }

    private void Dial()
    {
        _dialAt = Instant.Never;
        _stage = Stage.Dialling;
        DropAbandoned();
        if (_settings.Root is { } root) _servers.Add(root.All);
        Server = _servers.Next();
        // A slow cluster gets more time with each round in vain, or nobody would ever be let in.
        _giveUpAt = _now.Micros + Patience * Math.Min(1 + _failures / _servers.Count, 6);
        _connection = _network.Connect(Server, this);
    }

    /// <summary>What a member gets to answer: a silent one is left in time for two others before the session is lost.</summary>
    private long Patience => Math.Max(_timeoutMicros / 6, ClientLimits.LeastPatienceMicros);

    private void HangUp(string reason)
    {
        var connection = _connection;
        _connection = null;
        connection?.Abort();
        Gone(reason);
    }

    /// <summary>The connection is over. The next server is tried at once; after a whole round in vain a pause, which doubles.</summary>
    private void Gone(string reason)
    {
        bool served = _stage == Stage.Serving, parted = _stage == Stage.Parting && _byeHeard;
        Trouble = $"{Server}: {reason}";
        _giveUpAt = _pingAt = Instant.Never;
        if (served) _silentSince = _now.Micros;
        if (served) EndBroken(Trouble);
        if (served) _notes.Note(NoteKind.ClientDisconnected, 1, $"lost the connection to {Trouble}; the next member is tried");
        if (parted) ForgetSession();
        if (_closing && _session == 0)
        {
            End();
            return;
        }
        _stage = Stage.Away;
        _failures = parted ? 0 : _failures + 1; // a member that greets and hangs up, again and again, is no member that serves
        if (IsRoot) _identity.OnAttemptFailed();
        _dialAt = _now.Micros + _servers.PauseAfter(_failures, ref _prng);
    }

    private void End()
    {
        _connection?.Abort();
        _connection = null;
        _stage = Stage.Over;
        _dialAt = _giveUpAt = _pingAt = _closeBy = Instant.Never;
        _session = 0;
    }

    private long Wake()
    {
        if (_stage == Stage.Over) return Instant.Never;
        long wake = Math.Min(Math.Min(LostAt, _giveUpAt), Math.Min(_closeBy, NextEnd()));
        if (_stage == Stage.Away) wake = Math.Min(wake, _dialAt);
        if (_stage == Stage.Serving) wake = Math.Min(Math.Min(wake, _makeAgainAt), Math.Min(_pingAt, NextSend()));
        return wake;
    }
}
