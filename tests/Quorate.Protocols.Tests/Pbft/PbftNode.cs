using Quorate.Protocols.Pbft;
using Quorate.Protocols.Tests.Stage;
using Quorate.Simulation.Invariants;
using Quorate.Simulation.Pbft;
using Sha = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Where a PBFT node's doings go beside what every log protocol's do.</summary>
internal interface IPbftTheatre : ILogTheatre
{
    /// <summary>Null for who lies: nothing is promised of it.</summary>
    PbftGlobalInvariants? GhostOf(PbftNode node);
    SignatureOracle Oracle { get; }

    /// <summary>The host has something to tell its core: a later input.</summary>
    void HostSpeaks(PbftNode node);

    /// <summary>A snapshot was begun at this slot, and is to be stored some time.</summary>
    void SnapshotBegan(PbftNode node, long slot);

    /// <summary>A request took effect at a replica: its number, and its place among all.</summary>
    void Executed(PbftNode node, ulong origin, long sequence, long result);
}

/// <summary>
/// A core with a host that does what README.md asks of one: it signs and verifies, hands own words back, certifies its state, keeps the snapshot that the log begins on, and puts parts of another one together.
/// </summary>
internal sealed class PbftNode(ReplicaId id, ulong directory, PbftOptions options, IPbftTheatre theatre, long snapshotBytes = 600)
    : LogNode(id, directory, theatre)
{
    private readonly Queue<HostMessage> _words = [];
    private readonly SortedDictionary<long, byte[][]> _files = []; // stored snapshots, by slot
    private readonly SortedDictionary<long, byte[][]> _begun = []; // captured, in memory
    private readonly SortedDictionary<long, (Sha[] List, byte[]?[] Parts)> _incoming = [];
    private readonly HashSet<PbftFact> _facts = [];
    private readonly PbftOptions _options = options;
    private PbftMachine? _machine;
    private PbftCore? _core;
    private Membership? _scheduled;

    public PbftCore Core => _core!;
    public PbftMachine Machine => _machine!;
    public Signer Self => new(Id, Directory);
    public Membership Founders { get; set; } = Membership.Initial(ClusterConfiguration.None);

    /// <summary>Its state was harmed by a test: until it is replaced nothing that it says of it is held against it.</summary>
    public bool Harmed { get; set; }

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => _core = (PbftCore)value;
    }

    public bool HasDurable(PbftFact fact) => _facts.Contains(fact);

    public ProtocolMessage Sign(ProtocolMessage message) =>
        SignatureClaims.Sign(message, SignatureOracle.Domain, theatre.Oracle.SignerOf(Directory));

    protected override void MakeCore() => _core = new PbftCore(_options);

    protected override void OnStarted()
    {
        _words.Clear();
        _begun.Clear();
        Harmed = false;
        _machine = Disk.Snapshot.IsNone
            ? new PbftMachine(Founders, _options, snapshotBytes)
            : PbftMachine.Restore(_files[Disk.Snapshot.Index], _options, snapshotBytes);
        _scheduled = _machine.Membership;
        if (!Disk.Snapshot.IsNone)
            _words.Enqueue(new SnapshotParts(Disk.Snapshot.Index, PbftMachine.DigestsOf(_files[Disk.Snapshot.Index])));
    }

    protected override void OnDurable(JournalRecord record)
    {
        switch (record.Verb.Persist)
        {
            case PersistKind.Record:
                var said = PbftRecord.Read(record.Entries[0].Payload)!;
                foreach (var fact in PbftFact.Of(said))
                    _facts.Add(fact);
                if (said is PreparedRecord p)
                    theatre
                        .GhostOf(this)
                        ?.HoldsPrepared(
                            Self,
                            p.Certificate,
                            Core.State.Electorates.Find(e => e.Number == p.Certificate.View.Configuration)!
                        );
                break;
            case PersistKind.LogBegin or PersistKind.Switch:
                // Only now may the older one go: until then nobody else could be given anything (README.md, What the host must do).
                while (_files.First().Key < record.Verb.Snapshot.Index)
                    _files.Remove(_files.First().Key);
                break;
        }
    }

    protected override void OnPersisted(in OutboxAction verb, IReadOnlyList<Entry> entries)
    {
        if (verb.Persist is not (PersistKind.Append or PersistKind.Put))
            return;
        foreach (var e in entries)
            theatre.GhostOf(this)?.Decided(Self, Decision.Read(e.Payload.Span.ToArray())!);
    }

    protected override void OnDelivered(in EntryView entry)
    {
        Machine.Apply(entry, (origin, sequence, result) => theatre.Executed(this, origin, sequence, result));
        if (Machine.Membership.Digest != _scheduled!.Digest)
            _words.Enqueue(new MembershipChanged(_scheduled = Machine.Membership));
        if (entry.Index % _options.CheckpointEvery != 0)
            return;
        var (state, snapshot) = Machine.Checkpoint();
        if (!Harmed)
            theatre.GhostOf(this)?.Reached(Self, state);
        _words.Enqueue(new CheckpointReached(state, Machine.Membership));
        if (snapshot is null)
            return;
        _begun[entry.Index] = snapshot;
        theatre.SnapshotBegan(this, entry.Index);
    }

    protected override void OnInstalled(in SnapshotIdentity snapshot)
    {
        var parts = Array.ConvertAll(_incoming[snapshot.Index].Parts, p => p!);
        _incoming.Clear();
        _files[snapshot.Index] = parts;
        _machine = PbftMachine.Restore(parts, _options, snapshotBytes);
        _scheduled = _machine.Membership;
        _begun.Clear();
        _words.Clear();
        Harmed = false;
        Assert.Equal(snapshot.Digest, PbftMachine.RootOf(parts).A);
    }

    protected override void OnStepped()
    {
        if (_words.Count > 0)
            theatre.HostSpeaks(this);
    }

    /// <summary>Tells the core what it has waiting, one word a step.</summary>
    public void Speak(Instant now)
    {
        while (_words.TryDequeue(out var word))
            Receive(now, Sender.Host, word);
    }

    /// <summary>The snapshot that was begun there is written, if the log behind it is durable: a file never stands on decisions that a crash can take.</summary>
    public bool Store(Instant now, long slot)
    {
        if (!_begun.TryGetValue(slot, out byte[][]? parts))
            return true;
        if (Disk.Map.Last < slot)
            return false;
        _begun.Remove(slot);
        if (slot <= Disk.Snapshot.Index)
            return true;
        _files[slot] = parts;
        Receive(now, Sender.Host, new SnapshotParts(slot, PbftMachine.DigestsOf(parts)));
        Receive(now, Sender.Host, new SnapshotStored(new SnapshotIdentity(slot, 1, PbftMachine.RootOf(parts).A)));
        return true;
    }

    // ---- Parts of another one's snapshot

    /// <summary>The bytes behind a StatePart that leaves; null: that file is gone.</summary>
    public byte[]? PartOf(StatePart m) => _files.TryGetValue(m.Slot, out byte[][]? parts) ? parts[m.Part] : null;

    /// <summary>The core knows of which parts a snapshot is made: those that stand here already need not come.</summary>
    public void LookUp(Instant now, StateList list)
    {
        var file = _incoming.TryGetValue(list.Slot, out var known) ? known : (list.Parts, new byte[]?[list.Parts.Length]);
        _incoming[list.Slot] = file;
        byte[][] own = Machine.Parts();
        var held = new List<int>();
        for (int i = 0; i < list.Parts.Length; i++)
        {
            if (i < own.Length && Sha.Of(own[i]) == list.Parts[i])
                file.Item2[i] = own[i];
            if (file.Item2[i] is not null)
                held.Add(i);
        }
        Receive(now, Sender.Host, new PartsHeld(list.Slot, [.. held], list.Slot, held.Sum(i => (long)file.Item2[i]!.Length)));
    }

    /// <summary>A part came: it is stored only if it is what the list says, and the core hears what it is either way.</summary>
    public void TakePart(Instant now, Sender from, StatePart m, byte[] bytes)
    {
        var digest = Sha.Of(bytes);
        if (_incoming.TryGetValue(m.Slot, out var file) && m.Part < file.List.Length && file.List[m.Part] == digest)
            file.Parts[m.Part] = bytes;
        Receive(now, from, new StatePart(m.Part, m.Body with { Token = m.Slot, Bytes = bytes.Length }, digest));
    }
}
