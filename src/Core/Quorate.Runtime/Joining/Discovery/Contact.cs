namespace Quorate.Runtime.Joining;

/// <summary>The result of the last exchange with an address.</summary>
internal enum ContactState : byte
{
    NotAsked,
    Answers,

    /// <summary>No process listens there, or one of another cluster name.</summary>
    Vacant,

    /// <summary>The address cannot be reached, so a process may run there.</summary>
    Silent,

    /// <summary>A process runs there, but sends no card. It may be paused, have another secret, or lack --join.</summary>
    Unusable,
}

/// <summary>How often an address is asked.</summary>
internal enum Urgency : byte
{
    Never,

    /// <summary>It takes turns with the other such addresses.</summary>
    Background,

    /// <summary>A rule waits for it.</summary>
    Urgent,
}

/// <summary>An address in an <see cref="InstanceView"/>.</summary>
internal sealed class Contact(string address)
{
    /// <summary>How long a silent address counts as a running instance (joining.md §3).</summary>
    public const long SilenceMicros = 10_000_000;

    /// <summary>It is shorter than the time for which a candidate's card counts as a request.</summary>
    private const long MaxPauseMicros = 1_500_000;

    private const int PausePerDuration = 8;

    /// <summary>How often a possible load balancer is asked before a cluster forms, so that each instance behind it is likely to answer.</summary>
    private const int SharedExchanges = 12;

    private string _answeredBy = "";
    private int _changes;
    private int _exchanges;
    private bool _hasLedToSelf;
    private long _silentSince;
    private long _lastDuration;

    public string Address => address;

    public GrowingTimeout Timeout { get; } = new(CardPort.ExchangeMicros);

    public ContactState State { get; private set; }

    /// <summary>Gets the last card, even if the address no longer answers.</summary>
    public InstanceCard? Card { get; private set; }

    public long HeardAt { get; private set; }

    /// <summary>Gets why the last exchange failed.</summary>
    public string Failure { get; private set; } = "";

    public CloseKind FailureKind { get; private set; }

    /// <summary>Gets a value indicating whether the process there has another secret or certificate authority.</summary>
    public bool IsUntrusted
    {
        get => field && State == ContactState.Unusable;
        private set;
    }

    public bool IsDiscovered { get; set; }

    /// <summary>Gets or sets how it was last discovered. That outlasts the discovery for a while, because DNS answers can be wrong.</summary>
    public AddressSource Source { get; set; }

    public long DiscoveredAt { get; set; }

    /// <summary>Gets a value indicating whether the address may be a load balancer.</summary>
    public bool MayBeShared => _hasLedToSelf || _changes > 0;

    /// <summary>Gets a value indicating whether different instances take turns in answering.</summary>
    public bool IsShared => _changes > 1;

    /// <summary>Gets or sets when the address was last discovered, heard from, or named by a card.</summary>
    public long MentionedAt { get; set; }

    /// <summary>Gets or sets when the last exchange began or ended.</summary>
    public long AskedAt { get; set; } = long.MinValue / 2;

    public bool IsBeingAsked { get; set; }

    /// <summary>Gets the minimum time until the next exchange. Slow handshakes mean that one side lacks processor time.</summary>
    public long PauseMicros { get; private set; }

    /// <summary>Gets the card if the address has answered the last exchange.</summary>
    public InstanceCard? Answer => State == ContactState.Answers ? Card : null;

    /// <summary>Determines whether it is known what runs at the address, or the address has been silent for long enough.</summary>
    public bool IsSettled(long now) =>
        State is ContactState.Answers or ContactState.Vacant
            ? !MayBeShared || _exchanges >= SharedExchanges
            : State == ContactState.Silent && now - _silentSince >= SilenceMicros;

    /// <summary>Determines whether the instance with <see cref="Card"/> may still be running.</summary>
    public bool MayRun(long now) => Card is not null && (State == ContactState.Answers || !IsSettled(now));

    public void OnCard(InstanceCard card, long now)
    {
        MeasureExchange(now);
        CountAnswer(card.Address);
        (State, Card, HeardAt, MentionedAt, AskedAt, IsBeingAsked) = (ContactState.Answers, card, now, now, now, false);
    }

    /// <summary>Records the card of an instance that does not count: this one, or one of another cluster name.</summary>
    public void OnIgnoredCard(InstanceCard card, bool isOwn)
    {
        CountAnswer(card.Address);
        _hasLedToSelf |= isOwn;
        (State, Card, IsBeingAsked) = (ContactState.Vacant, null, false);
    }

    public void ForgetCard() => (State, Card) = (ContactState.NotAsked, null);

    public void OnFailure(CloseReason reason, long now)
    {
        (FailureKind, Failure, IsUntrusted) = (reason.Kind, reason.Summary, IsUntrusted || reason.IsUntrusted);
        _exchanges++;
        var state = StateAfter(reason.Kind, address);
        if (state == ContactState.Unusable)
            MeasureExchange(now);
        if (state != State)
            _silentSince = now;
        (State, IsBeingAsked) = (state, false);
    }

    /// <summary>
    /// Decides what a failure proves. No process can listen at the IPv6 loopback address of a machine without IPv6. At the IPv4 one, the
    /// same error means that the local ports are exhausted.
    /// </summary>
    public static ContactState StateAfter(CloseKind failure, string address) =>
        failure switch
        {
            CloseKind.Refused => ContactState.Vacant,
            CloseKind.UnusableAddress when address.StartsWith("[::1]:", StringComparison.Ordinal) => ContactState.Vacant,
            CloseKind.NoAnswer or CloseKind.NoHost or CloseKind.NoRoute or CloseKind.UnusableAddress => ContactState.Silent,
            _ => ContactState.Unusable,
        };

    private void CountAnswer(string advertised)
    {
        _exchanges++;
        _changes += _answeredBy.Length > 0 && _answeredBy != advertised ? 1 : 0;
        _answeredBy = advertised;
    }

    /// <summary>It takes two slow exchanges to cause a pause, because the first one of a process also loads the TLS library.</summary>
    private void MeasureExchange(long now)
    {
        if (!IsBeingAsked)
            return;
        long duration = now - AskedAt;
        PauseMicros = Math.Min(PausePerDuration * Math.Min(duration, _lastDuration), MaxPauseMicros);
        (_lastDuration, AskedAt) = (duration, now);
    }
}
