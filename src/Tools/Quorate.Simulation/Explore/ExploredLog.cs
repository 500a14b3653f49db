namespace Quorate.Simulation.Explore;

/// <summary>An entry stored in the journal.</summary>
internal readonly record struct Slot(ulong Term, Entry Entry);

/// <summary>A stored snapshot: its identity and the configuration at that position.</summary>
internal sealed record ExploredSnapshot(SnapshotIdentity Identity, ConfigurationAt Configuration);

/// <summary>A write that is not yet durable.</summary>
internal sealed record ExploredWrite(
    Ticket Ticket,
    PersistKind Kind,
    Promise Promise,
    long First,
    long Last,
    ulong Term,
    Slot[] Entries,
    ExploredSnapshot? Snap,
    bool KeepTail
)
{
    /// <summary>Returns the promise after this write. A switch without a snapshot adopts the staged entries and stores a promise.</summary>
    public Promise After(in Promise before) =>
        Kind == PersistKind.Promise || (Kind == PersistKind.Switch && Snap is null) ? Promise : before;

    public Payload[] After(Payload[] before) => Kind == PersistKind.Record ? [.. before, Entries[0].Entry.Payload] : before;

    public ExploredSnapshot? After(ExploredSnapshot? before) => Kind == PersistKind.Switch && Snap is not null ? Snap : before;
}

/// <summary>An immutable log: its base position and its entries. A write creates a new instance.</summary>
internal sealed class ExploredLog(long begin, ulong beginTerm, Slot[] slots)
{
    public static ExploredLog Empty { get; } = new(0, 0, []);

    private LogMap? _map;

    /// <summary>Staged entries, which have no effect until a switch adopts them (storage.md §1.4).</summary>
    public ExploredLog? Staged { get; private init; }

    public long Begin { get; } = begin;
    public Slot[] Slots { get; } = slots;
    public long Last => Begin + Slots.Length;

    public Slot this[long index] => Slots[index - Begin - 1];

    public ulong TermOf(long index) => index == Begin ? beginTerm : this[index].Term;

    /// <summary>The log's term map. It is shared and must not be modified.</summary>
    public LogMap Map => _map ??= MakeMap();

    public ExploredLog Write(ExploredWrite w) =>
        w.Kind switch
        {
            PersistKind.Stage => With(
                w.Entries.Length == 0 ? null : (Staged ?? new ExploredLog(w.First - 1, TermOf(w.First - 1), [])).Appended(w)
            ),
            PersistKind.Switch when w.Snap is null => Staged is not { } staged
                ? this
                : new ExploredLog(Begin, beginTerm, [.. Slots.AsSpan(0, (int)(staged.Begin - Begin)), .. staged.Slots]),
            _ => Written(w).With(Staged),
        };

    private ExploredLog With(ExploredLog? staged) => staged == Staged ? this : new ExploredLog(Begin, beginTerm, Slots) { Staged = staged };

    private ExploredLog Appended(ExploredWrite w) => new(Begin, beginTerm, [.. Slots.AsSpan(0, (int)(w.First - Begin - 1)), .. w.Entries]);

    private ExploredLog Written(ExploredWrite w) =>
        w.Kind switch
        {
            PersistKind.Promise or PersistKind.Record => this,
            PersistKind.Append => Appended(w),
            PersistKind.Put => new ExploredLog(
                Begin,
                beginTerm,
                [
                    .. Slots.AsSpan(0, (int)(w.First - Begin - 1)),
                    .. w.Entries,
                    .. Slots.AsSpan((int)Math.Min(Slots.Length, w.First - Begin - 1 + w.Entries.Length)),
                ]
            ),
            PersistKind.Stamp => new ExploredLog(
                Begin,
                beginTerm,
                [.. Slots.Select((s, i) => Begin + 1 + i >= w.First && Begin + 1 + i <= w.Last ? s with { Term = w.Term } : s)]
            ),
            PersistKind.LogBegin => From(w.First, w.Term),
            PersistKind.Switch when w.KeepTail => From(w.Snap!.Identity.Index, w.Snap.Identity.Term),
            PersistKind.Switch => new ExploredLog(w.Snap!.Identity.Index, w.Snap.Identity.Term, []),
            _ => throw new InvalidOperationException($"the explorer does not support writes of kind {w.Kind}"),
        };

    /// <summary>Returns the recovered log. One that ends before the snapshot or contradicts it restarts there (storage.md §4.5).</summary>
    public ExploredLog Under(ExploredSnapshot? snapshot, bool keepTail)
    {
        if (snapshot is null || Map.Matches(snapshot.Identity.Index, snapshot.Identity.Term) || snapshot.Identity.Index < Begin)
            return this;
        return keepTail
            ? From(snapshot.Identity.Index, snapshot.Identity.Term)
            : new ExploredLog(snapshot.Identity.Index, snapshot.Identity.Term, []);
    }

    private ExploredLog From(long index, ulong term) =>
        index <= Begin ? this : new ExploredLog(index, term, Slots[(int)Math.Min(index - Begin, Slots.Length)..]);

    public void AddTo(ref Fingerprint print)
    {
        print.Add(Begin);
        print.Add(beginTerm);
        AddTo(ref print, Slots);
        Staged?.AddTo(ref print);
    }

    public static void AddTo(ref Fingerprint print, Slot[] slots)
    {
        print.Add(slots.Length);
        foreach (var slot in slots)
        {
            print.Add(slot.Term);
            print.Add((ulong)slot.Entry.Payload.Checksum);
        }
    }

    private LogMap MakeMap()
    {
        var map = new LogMap();
        map.Reset(Begin, beginTerm);
        foreach (var slot in Slots)
            map.Append(slot.Term, slot.Entry.Payload.Length);
        return map;
    }
}
