namespace Quorate.Simulation.Explore;

/// <summary>A message that waits for a ticket.</summary>
internal readonly record struct GatedMessage(InFlightMessage Flying, Ticket After);

/// <summary>A pending read, and the highest position that its client could have known when it was issued.</summary>
internal readonly record struct WaitingRead(long Proposal, long Fresh);

/// <summary>
/// A real core on a minimal host. A node is immutable after its step, so many states can share it. Each step forks the node and replaces
/// arrays instead of modifying them.
/// </summary>
internal sealed class ExploredNode : IEntrySource
{
    public required ExploredProtocol Protocol { get; init; }
    public required IProtocolCore Core { get; init; }
    public required ReplicaId Id { get; init; }
    public ulong Run { get; init; }
    public Ticket LastTicket;
    public Ticket Durable;

    /// <summary>The member's monotonic clock in microseconds. Only timeouts advance it.</summary>
    public long Now;
    public ExploredLog Memory = ExploredLog.Empty;
    public ExploredLog Disk = ExploredLog.Empty;
    public Promise DiskPromise;

    /// <summary>The durable records (<see cref="Outbox.PersistRecord"/>).</summary>
    public Payload[] DiskRecords = [];
    public ExploredWrite[] Pending = [];
    public GatedMessage[] Held = [];

    public long Applied;
    public ConfigurationAt AppliedConfiguration = new(0, ClusterConfiguration.None);

    /// <summary>
    /// The newest stored snapshot, the one that would survive a crash (an installed snapshot needs a durable switch), and the one being
    /// written.
    /// </summary>
    public ExploredSnapshot? Snap;
    public ExploredSnapshot? DiskSnap;
    public ExploredSnapshot? Making;
    public WaitingRead[] Reads = [];
    public long LastProposal;

    private ulong _signature;
    private readonly ulong[] _printedNames = new ulong[6],
        _fingerprints = new ulong[6]; // a cache for the six orders of three members
    private int _printed;

    /// <summary>Caches the result of each step, which depends only on this member and the step.</summary>
    public Dictionary<ulong, NodeStep> Steps { get; } = [];

    public ExploredNode Fork() =>
        new()
        {
            Protocol = Protocol,
            Core = Core.Fork(),
            Id = Id,
            Run = Run,
            LastTicket = LastTicket,
            Durable = Durable,
            Now = Now,
            Memory = Memory,
            Disk = Disk,
            DiskPromise = DiskPromise,
            DiskRecords = DiskRecords,
            Pending = Pending,
            Held = Held,
            Applied = Applied,
            AppliedConfiguration = AppliedConfiguration,
            Snap = Snap,
            DiskSnap = DiskSnap,
            Making = Making,
            Reads = Reads,
            LastProposal = LastProposal,
        };

    public EntryRead Read(long index, out EntryView entry)
    {
        entry = default;
        if (index <= Memory.Begin || index > Memory.Last)
            return EntryRead.Gone;
        var (term, (kind, payload)) = Memory[index];
        entry = new EntryView
        {
            Index = index,
            Term = term,
            Kind = kind,
            Checksum = payload.Checksum,
            Payload = payload.Span,
        };
        return EntryRead.Here;
    }

    /// <summary>Makes the oldest pending write durable.</summary>
    public void CompleteOldest()
    {
        var w = Pending[0];
        Disk = Disk.Write(w);
        DiskPromise = w.After(DiskPromise);
        DiskRecords = w.After(DiskRecords);
        DiskSnap = w.After(DiskSnap);
        Durable = w.Ticket;
        Pending = Pending[1..];
    }

    /// <summary>The fingerprint without member names, which is equal for interchangeable members.</summary>
    public ulong Signature
    {
        get
        {
            if (_signature != 0)
                return _signature;
            Span<byte> none = stackalloc byte[256];
            none.Clear();
            return _signature = FingerprintNamed(none);
        }
    }

    /// <summary>Returns the fingerprint of the whole state, with members renamed by <paramref name="names"/>.</summary>
    public ulong Fingerprint(ReadOnlySpan<byte> names, ulong key)
    {
        for (int i = 0; i < _fingerprints.Length; i++)
            if (_printedNames[i] == key)
                return _fingerprints[i];
        int at = _printed++ % _fingerprints.Length;
        _printedNames[at] = key;
        return _fingerprints[at] = FingerprintNamed(names);
    }

    public ulong FingerprintNamed(ReadOnlySpan<byte> names)
    {
        var print = new Fingerprint();
        print.Add((ulong)names[Id.Value]);
        print.Add(Run);
        Protocol.AddCore(ref print, this, names);
        Protocol.AddLog(ref print, Memory);
        print.Add(Applied);
        print.Add(Snap?.Identity.Index ?? 0);
        print.Add(DiskSnap?.Identity.Index ?? 0);
        print.Add(Making?.Identity.Index ?? 0);
        print.Add(Pending.Length);
        if (Pending.Length > 0)
            AddPending(ref print, names);
        foreach (var h in Held)
        {
            print.Add((ulong)names[h.Flying.To.Value]);
            print.Add(h.After.Value - Durable.Value);
            print.Add(h.Flying.Fingerprint);
        }
        foreach (var r in Reads)
        {
            print.Add(r.Proposal);
            print.Add(r.Fresh);
        }
        return print.Value | 1;
    }

    private void AddPending(ref Fingerprint print, ReadOnlySpan<byte> names)
    {
        Protocol.AddLog(ref print, Disk);
        AddPromise(ref print, names, DiskPromise);
        foreach (var w in Pending)
        {
            print.Add((ulong)w.Kind);
            AddPromise(ref print, names, w.Promise);
            print.Add(w.First);
            print.Add(w.Last);
            print.Add(w.Term);
            print.Add(w.Snap?.Identity.Index ?? 0);
            ExploredLog.AddTo(ref print, w.Entries);
        }
    }

    private static void AddPromise(ref Fingerprint print, ReadOnlySpan<byte> names, in Promise promise)
    {
        print.Add(promise.Term);
        print.Add((ulong)names[(byte)promise.Vote] + (promise.Vote == 0 ? 0UL : 256));
        print.Add(promise.Extra);
    }
}
