using Quorate.Protocols.Pbft;
using Quorate.Simulation.Invariants;
using Quorate.Simulation.Pbft;
using Sha = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Simulation.Hosts;

/// <summary>Adds what a PBFT host needs to a node's environment.</summary>
internal interface IPbftEnvironment : ILogEnvironment
{
    /// <summary>Returns the global invariants, or null for a Byzantine node, to which they do not apply.</summary>
    PbftGlobalInvariants? InvariantsOf(PbftLogNode node);
    SignatureOracle Oracle { get; }

    /// <summary>Called when the host has queued messages for its core.</summary>
    void OnHostMessages(PbftLogNode node);

    /// <summary>Called when a node has executed a request, whose result is its position among all requests.</summary>
    void Executed(PbftLogNode node, ulong origin, long sequence, long position) { }

    /// <summary>Called when a snapshot has been captured at this slot and can be stored.</summary>
    void SnapshotBegan(PbftLogNode node, long slot);
}

/// <summary>
/// Hosts a PBFT core as pbft.md requires. It signs and verifies messages, certifies its state, keeps the snapshot that the
/// log starts from, and assembles a received snapshot from its parts.
/// </summary>
internal sealed class PbftLogNode(
    ReplicaId id,
    ulong directory,
    PbftOptions options,
    IPbftEnvironment environment,
    long snapshotBytes = 600
) : LogNode(id, directory, environment)
{
    private readonly Queue<HostMessage> _hostMessages = [];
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

    /// <summary>Whether a script corrupted the state. Its checkpoints are not checked until the state is replaced.</summary>
    public bool Corrupted { get; set; }

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => _core = (PbftCore)value;
    }

    public bool HasDurable(PbftFact fact) => _facts.Contains(fact);

    public ProtocolMessage Sign(ProtocolMessage message) =>
        SignatureClaims.Sign(message, SignatureOracle.Domain, environment.Oracle.SignerOf(Directory));

    protected override void CreateCore() => _core = new PbftCore(_options);

    protected override void OnStarted()
    {
        _hostMessages.Clear();
        _begun.Clear();
        Corrupted = false;
        _machine = Disk.Snapshot.IsNone
            ? new PbftMachine(Founders, _options, snapshotBytes)
            : PbftMachine.Restore(_files[Disk.Snapshot.Index], _options, snapshotBytes);
        _scheduled = _machine.Membership;
        if (!Disk.Snapshot.IsNone)
            _hostMessages.Enqueue(new SnapshotParts(Disk.Snapshot.Index, PbftMachine.DigestsOf(_files[Disk.Snapshot.Index])));
    }

    protected override void OnDurable(JournalRecord record)
    {
        switch (record.Action.Persist)
        {
            case PersistKind.Record:
                var stored = PbftRecord.Read(record.Entries[0].Payload)!;
                foreach (var fact in PbftFact.Of(stored))
                    _facts.Add(fact);
                if (stored is PreparedRecord p)
                    environment
                        .InvariantsOf(this)
                        ?.HoldsPrepared(
                            Self,
                            p.Certificate,
                            Core.State.Electorates.Find(e => e.Number == p.Certificate.View.Configuration)!
                        );
                break;
            case PersistKind.LogBegin or PersistKind.Switch:
                // Older snapshots are needed for state transfer until this write is durable (pbft.md, What the host must do).
                while (_files.First().Key < record.Action.Snapshot.Index)
                    _files.Remove(_files.First().Key);
                break;
        }
    }

    protected override void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries)
    {
        if (action.Persist is not (PersistKind.Append or PersistKind.Put))
            return;
        foreach (var e in entries)
            environment.InvariantsOf(this)?.Decided(Self, Decision.Read(e.Payload.Span.ToArray())!);
    }

    protected override void OnDelivered(in EntryView entry)
    {
        Machine.Apply(entry, (origin, sequence, position) => environment.Executed(this, origin, sequence, position));
        if (Machine.Membership.Digest != _scheduled!.Digest)
            _hostMessages.Enqueue(new MembershipChanged(_scheduled = Machine.Membership));
        if (entry.Index % _options.CheckpointEvery != 0)
            return;
        var (state, snapshot) = Machine.Checkpoint();
        if (!Corrupted)
            environment.InvariantsOf(this)?.Reached(Self, state);
        _hostMessages.Enqueue(new CheckpointReached(state, Machine.Membership));
        if (snapshot is null)
            return;
        _begun[entry.Index] = snapshot;
        environment.SnapshotBegan(this, entry.Index);
    }

    protected override void OnInstalled(in SnapshotIdentity snapshot)
    {
        var parts = Array.ConvertAll(_incoming[snapshot.Index].Parts, p => p!);
        _incoming.Clear();
        _files[snapshot.Index] = parts;
        _machine = PbftMachine.Restore(parts, _options, snapshotBytes);
        _scheduled = _machine.Membership;
        _begun.Clear();
        _hostMessages.Clear();
        Corrupted = false;
        Invariant.That(
            snapshot.Digest == PbftMachine.RootOf(parts).A,
            "SnapshotSound",
            $"{Id} installs parts that do not match the digest"
        );
    }

    protected override void OnStepped()
    {
        if (_hostMessages.Count > 0)
            environment.OnHostMessages(this);
    }

    /// <summary>Delivers the queued host messages, one per step.</summary>
    public void DeliverHostMessages(Instant now)
    {
        while (_hostMessages.TryDequeue(out var message))
            Receive(now, Sender.Host, message);
    }

    /// <summary>
    /// Stores the snapshot that was captured at a slot. Returns false if the log is not durable up to that slot, because a snapshot must
    /// not depend on decisions that a crash can undo.
    /// </summary>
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

    // ---- Receiving a snapshot

    /// <summary>Returns the bytes for an outgoing StatePart, or null if the snapshot has been deleted.</summary>
    public byte[]? PartOf(StatePart m) => _files.TryGetValue(m.Slot, out byte[][]? parts) ? parts[m.Part] : null;

    /// <summary>Tells the core which parts of a snapshot this node already has.</summary>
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

    /// <summary>Stores a received part if it matches the list, and reports its digest to the core in either case.</summary>
    public void TakePart(Instant now, Sender from, StatePart m, byte[] bytes)
    {
        var digest = Sha.Of(bytes);
        if (_incoming.TryGetValue(m.Slot, out var file) && m.Part < file.List.Length && file.List[m.Part] == digest)
            file.Parts[m.Part] = bytes;
        Receive(now, from, new StatePart(m.Part, m.Body with { Token = m.Slot, Bytes = bytes.Length }, digest));
    }
}
