namespace Quorate.Runtime.Joining;

/// <summary>The addresses that an instance knows of, and what answers there (joining.md §2).</summary>
internal sealed class InstanceView(JoinSettings settings, IEventLog log)
{
    /// <summary>The shortest interval between two exchanges with one address.</summary>
    public const long AskMicros = 250_000;

    private const int MaxExchanges = 8;
    private const int MaxContacts = 4_096;

    /// <summary>The number of addresses up to which <see cref="AskMicros"/> applies. Beyond it, the load on a leader stays the same.</summary>
    private const int SmallView = 16;

    /// <summary>The interval between two exchanges that no rule needs at once.</summary>
    private const long BackgroundMicros = 1_000_000;

    private const long ExpiryMicros = 30_000_000;

    private readonly SortedList<string, Contact> _contacts = new(StringComparer.Ordinal);
    private readonly HashSet<string> _own = [settings.Address];
    private long _nextBackground;
    private bool _hasWarned;

    public IList<Contact> Contacts => _contacts.Values;

    /// <summary>Gets the last card of every other instance that answers.</summary>
    public IEnumerable<InstanceCard> Answers =>
        Contacts
            .Where(static c => c.Answer is not null)
            .OrderByDescending(static c => c.HeardAt)
            .Select(static c => c.Card!)
            .DistinctBy(static c => c.Directory);

    /// <summary>Gets the last discovery, or <see langword="null"/> before the first.</summary>
    public Discovery? Discovery { get; private set; }

    /// <summary>Gets a value indicating whether an exchange with every discovered address has ended.</summary>
    public bool HasAskedAll =>
        Discovery is not null && !Contacts.Any(static c => c is { IsDiscovered: true, State: ContactState.NotAsked });

    /// <summary>Gets the addresses to pass on: those of members, then those of the likeliest proposers.</summary>
    public string[] Acquaintances =>
        [.. Answers.OrderBy(static c => (c.Member is null, c.Directory)).Take(InstanceCard.MaxAcquaintances).Select(static c => c.Address)];

    public Contact? Find(string address) => _contacts.GetValueOrDefault(address);

    /// <summary>Replaces the discovered addresses.</summary>
    public void Discover(Discovery discovery, long now)
    {
        Discovery = discovery;
        foreach (var contact in Contacts)
        {
            contact.IsDiscovered = false;
            if (now - contact.DiscoveredAt >= ExpiryMicros)
                contact.Source = AddressSource.Mentioned;
        }
        foreach (var (address, source) in discovery.Addresses)
            if (Mention(address, now) is { } contact)
                (contact.IsDiscovered, contact.DiscoveredAt, contact.Source) = (true, now, source);
    }

    /// <summary>Adds an address, or postpones its expiry. Returns <see langword="null"/> for an address of this instance.</summary>
    public Contact? Mention(string address, long now)
    {
        if (address.Length == 0 || _own.Contains(address))
            return null;
        if (!_contacts.TryGetValue(address, out var contact) && _contacts.Count < MaxContacts)
            _contacts.Add(address, contact = new Contact(address));
        contact?.MentionedAt = now;
        return contact;
    }

    /// <param name="self">This instance's directory id.</param>
    public void OnCard(string address, InstanceCard card, ulong self, long now)
    {
        bool isOwn = card.Directory == self && card.Address == settings.Address;
        bool isLocal = Find(address) is null or { Source: AddressSource.Local };
        Mutants.Swap(Mutant.BalancerTakenForSelf, ref isLocal, true);
        if (isOwn && isLocal)
        {
            _own.Add(address);
            _contacts.Remove(address);
        }
        else if (isOwn || card.ClusterName != settings.ClusterName)
            Find(address)?.OnIgnoredCard(card, isOwn);
        else
            Record(address, card, now);
        if (Find(address) is { IsShared: true } && !_hasWarned)
            WarnOfBalancer(address);
    }

    private void WarnOfBalancer(string address)
    {
        _hasWarned = true;
        log.Log(
            LogEvent.Waiting,
            Severity.Warning,
            $"different instances answer at {address}, so it is a load balancer, which can hide a running cluster. "
                + "Set 'join' to a name that lists every instance, such as a headless service"
        );
    }

    private void Record(string address, InstanceCard card, long now)
    {
        Mention(address, now)?.OnCard(card, now);
        if (Find(address) is { MayBeShared: true })
            Mention(card.Address, now);
        foreach (string acquaintance in card.Acquaintances)
            Mention(acquaintance, now);
        foreach (var member in card.Member?.Applied.Configuration.Members ?? [])
            Mention(member.Address, now);
    }

    public void OnFailure(string address, CloseReason reason, long now) => _contacts.GetValueOrDefault(address)?.OnFailure(reason, now);

    /// <summary>Starts the exchanges that are due: those that a rule is waiting for, and now and then the oldest other one.</summary>
    public void Ask(CardPort port, Func<Contact, Urgency> urgencyOf, long now)
    {
        for (int i = _contacts.Count - 1; i >= 0; i--)
            if (Contacts[i] is { IsDiscovered: false, IsBeingAsked: false } contact && now - contact.MentionedAt >= ExpiryMicros)
                _contacts.RemoveAt(i);
        long interval = AskMicros * Math.Max(1, _contacts.Count / SmallView);
        Contact[] due =
        [
            .. Contacts.Where(c => !c.IsBeingAsked && now - c.AskedAt >= Math.Max(interval, c.PauseMicros)).OrderBy(static c => c.AskedAt),
        ];
        foreach (var contact in due)
        {
            // Silent addresses take long, so they must not delay one that answers.
            bool hasCapacity = port.Dialed < (contact.State == ContactState.Answers ? 2 : 1) * MaxExchanges;
            var urgency = hasCapacity ? urgencyOf(contact) : Urgency.Never;
            if (urgency == Urgency.Never || (urgency == Urgency.Background && !TryTakeBackgroundTurn(now)))
                continue;
            (contact.IsBeingAsked, contact.AskedAt) = (true, now);
            port.Ask(contact.Address, contact.Timeout);
        }
    }

    private bool TryTakeBackgroundTurn(long now)
    {
        if (now < _nextBackground)
            return false;
        _nextBackground = now + BackgroundMicros;
        return true;
    }
}
