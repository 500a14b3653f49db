using Quorate.Protocols.Pbft;
using Quorate.Runtime.History;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Voters = Quorate.Protocols.Pbft.Membership;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Applies decided PBFT slots (pbft.md, What the host must do, 4 and 5): the commands of each envelope at the batch's agreed time,
/// and membership approvals. At checkpoints, it computes the digests that a quorum certifies. Certificates and signatures differ between
/// members and never enter the state.
/// </summary>
internal sealed class CertifiedState(SessionHost sessions, PbftOptions options, ReplicaHistory history) : IRestorable
{
    /// <summary>The parts that precede those of the state machine: membership, sessions and direct clients.</summary>
    private const int OwnParts = 3;
    public const int PartCount = OwnParts + StateTree.Parts;

    private readonly StateTree _tree = new(
        sessions.Machine as IBucketedMachine ?? throw new InvariantException("StateCanBeCertified", "the machine has no buckets"),
        sessions.Meter
    );
    private readonly ByteWriter _part = new(4096);
    private readonly ByteWriter _sessionsPart = new(4096);
    private long _sessionsPartSlot = -1;
    private readonly byte[]?[] _frozenOwn = new byte[OwnParts][];
    private MembershipTable _table = new(Voters.Initial(ClusterConfiguration.None), options.CheckpointEvery, options.Window);
    private long _bytes; // of the batches since the latest snapshot position
    private int _frozenPart = PartCount;

    public Voters Membership => _table.Membership;

    public DirectSessions Clients { get; } = new(sessions);

    /// <summary>Gets the latest snapshot position. It is derived from replicated state, so it is the same at every member.</summary>
    public SnapshotIdentity Snapshot { get; private set; }
    private Digest _snapshotRoot;

    /// <summary>The digests of the state at <see cref="Snapshot"/>.</summary>
    public Digest[] SnapshotParts { get; private set; } = [];

    /// <summary>Gets the callback for the outcome of each approval. It does not affect the state.</summary>
    public required Action<ulong, Approval, ApprovalOutcome> Approved { get; init; }

    /// <summary>Gets the callback that receives the origin of each applied request envelope.</summary>
    public required Action<ulong> Ordered { get; init; }

    /// <summary>Gets the callback that receives a direct client's id, sequence number and reply.</summary>
    public required Action<ulong, long, byte[]> Answered { get; init; }

    public void Begin(ClusterConfiguration formed) =>
        _table = new MembershipTable(Voters.Initial(formed), options.CheckpointEvery, options.Window);

    /// <summary>Begins a slot, and returns the steps that apply its batch.</summary>
    public IEnumerable<Pause> Apply(in EntryView entry)
    {
        var decision = Decision.Read(entry.Payload.ToArray());
        Invariant.That(decision?.Slot == entry.Index, "DecisionReadable", $"the entry at {entry.Index} is no decision of this slot");
        sessions.BeginBatch(entry.Index, entry.Term);
        history.Add(entry.Term, EntryKind.Command, decision!.Batch.Digest.A);
        _bytes += decision.Batch.Bytes.Length;
        return Apply(decision.Batch, entry.Index);
    }

    private IEnumerable<Pause> Apply(Batch batch, long slot)
    {
        foreach (var envelope in batch.Envelopes)
        {
            if (envelope.Kind == EnvelopeKind.Request)
            {
                for (int position = 0; TryApplyCommand(envelope, batch.StampMillis, ref position); )
                    yield return Pause.WithinSlot;
                Ordered(envelope.Origin);
            }
            else if (envelope.Kind == EnvelopeKind.Direct && Clients.Begin(envelope, batch.StampMillis) is { } call)
            {
                yield return Pause.WithinSlot;
                Answered(envelope.Origin, call.Asked.Sequence, Clients.Complete(call));
            }
            else if (envelope.Kind == EnvelopeKind.Approval && Approval.Read(envelope.Body.Span) is { } approval)
                Approved(envelope.Origin, approval, _table.Apply(slot, envelope.Origin, approval));
        }
        if (Membership.Latest is { Number: > 0 } latest && latest.Above == slot)
            sessions.ApplyConfiguration(latest.Configuration);
    }

    /// <summary>
    /// Applies a member's next command at the batch's time (pbft.md §17 H4, H10). A member may act only for itself, and a command that a
    /// correct member would not send ends the envelope.
    /// </summary>
    private bool TryApplyCommand(Envelope envelope, long stamp, ref int position)
    {
        var r = new ByteReader(envelope.Body.Span[position..]);
        if (r.AtEnd || SenderOf(envelope.Origin) is not { } member)
            return false;
        if (!Command.TryRead(r.Sized(), out var command) || command.Kind < CommandKind.Request)
            return false;
        Mutants.Swap(Mutant.PbftSpeaksForOthers, ref member, sessions.Configuration.Find(new ReplicaId(command.Member)) ?? member);
        if (command.Member != member.Id.Value)
            return false;
        if (command.Kind is CommandKind.Request or CommandKind.Vote or CommandKind.Vouch && command.Position.Directory != member.Directory)
            return false;
        position += r.Position;
        command.Stamp = stamp;
        sessions.Meter.Spend(Work.Request + r.Position);
        sessions.ApplyOrdered(command);
        return true;
    }

    private ConfiguredMember? SenderOf(ulong directory)
    {
        foreach (var member in sessions.Configuration.Members)
            if (member.Directory == directory)
                return member;
        return null;
    }

    // ---- Checkpoints

    /// <summary>
    /// Computes the checkpoint state. Returns true if a snapshot starts here, because the log since the last one exceeds both the state and
    /// a size that all members share.
    /// </summary>
    public bool Reach(out StateAt state)
    {
        var parts = Digests();
        var root = StateList.RootOf(parts);
        bool begins = _bytes >= Math.Max(options.SnapshotBytes, ((IBucketedMachine)sessions.Machine).BucketBytes);
        if (begins)
            SetSnapshot(new SnapshotIdentity(sessions.AppliedIndex, sessions.AppliedTerm, root.A), parts);
        state = new StateAt(sessions.AppliedIndex, root, Snapshot.Index, _snapshotRoot, Membership.Digest);
        return begins;
    }

    /// <summary>Returns the steps after which <see cref="Digests"/> has no bucket left to hash, and no session to encode.</summary>
    public IEnumerable<Pause> HashChanges()
    {
        while (_tree.HashSome())
            yield return Pause.BetweenSlots;
        if (_sessionsPartSlot == sessions.AppliedIndex)
            yield break;
        _sessionsPartSlot = -1;
        _sessionsPart.Clear();
        foreach (var _ in sessions.Table.WriteSorted(_sessionsPart))
        {
            sessions.Meter.Spend(Work.Change);
            yield return Pause.BetweenSlots;
        }
        _sessionsPartSlot = sessions.AppliedIndex;
    }

    public Digest[] Digests()
    {
        var parts = new Digest[PartCount];
        for (int i = 0; i < OwnParts; i++)
            parts[i] = Digest.Of(OwnPart(i));
        _tree.Update().CopyTo(parts.AsSpan(OwnParts));
        return parts;
    }

    private void SetSnapshot(in SnapshotIdentity identity, Digest[] parts)
    {
        Snapshot = identity;
        _snapshotRoot = StateList.RootOf(parts);
        SnapshotParts = parts;
        _bytes = 0;
    }

    private ReadOnlySpan<byte> OwnPart(int part)
    {
        if (part == 1)
        {
            _ = HashChanges().Count(); // the host has already run these steps
            sessions.Meter.Spend(_sessionsPart.Length);
            return _sessionsPart.Written;
        }
        _part.Clear();
        if (part == 2)
            Clients.Write(_part);
        else
        {
            _part.Int64(sessions.AppliedIndex);
            _part.UInt64(sessions.AppliedTerm);
            _part.Int64(sessions.ConfigurationIndex);
            _part.Sized(sessions.Configuration.Encode());
            _table.Write(_part);
        }
        sessions.Meter.Spend(_part.Length);
        return _part.Written;
    }

    /// <summary>Encodes a part of the current state.</summary>
    public ReadOnlySpan<byte> Part(int part)
    {
        if (part < OwnParts)
            return OwnPart(part);
        _part.Clear();
        _tree.Write(part - OwnParts, _part);
        return _part.Written;
    }

    public Digest DigestOf(int part, ReadOnlySpan<byte> bytes) => part < OwnParts ? Digest.Of(bytes) : _tree.DigestOf(bytes);

    // ---- The frozen view

    public void Freeze()
    {
        for (int i = 0; i < OwnParts; i++)
            _frozenOwn[i] = OwnPart(i).ToArray();
        _tree.Freeze();
        _frozenPart = 0;
    }

    public void Unfreeze()
    {
        _tree.Unfreeze();
        _frozenPart = PartCount;
    }

    /// <summary>Gets whether all parts of the frozen view were written.</summary>
    public bool IsWritten => _frozenPart == PartCount;

    /// <summary>Works on the next part of the frozen view. Returns the part once it is complete, and nothing before.</summary>
    public ReadOnlySpan<byte> WriteSome()
    {
        var part = _frozenPart < OwnParts ? _frozenOwn[_frozenPart] : _tree.WriteSome();
        _frozenPart += part.IsEmpty ? 0 : 1;
        return part;
    }

    // ---- Restoring

    private int _restoredParts;
    private Digest[] _restoredDigests = [];

    ulong IRestorable.Digest => StateList.RootOf(_restoredDigests).A;

    void IRestorable.BeginRestore()
    {
        (_restoredParts, _restoredDigests, _sessionsPartSlot) = (0, new Digest[PartCount], -1);
        sessions.Machine.BeginRestore();
    }

    bool IRestorable.RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration)
    {
        if (_restoredParts < OwnParts && taken == 0)
            _restoredDigests[_restoredParts] = Digest.Of(slice);
        bool isValid = _restoredParts switch
        {
            0 => RestorePosition(slice, ref configuration),
            1 => sessions.Table.ReadSome(slice, ref taken, StateSnapshots.SessionsPerStep),
            2 => Clients.Restore(slice),
            _ => _tree.RestoreSome(slice, ref taken),
        };
        if (_restoredParts is 0 or 2)
            taken = slice.Length;
        _restoredParts += taken == slice.Length ? 1 : 0;
        return isValid;
    }

    bool IRestorable.ContinueRestore() => (sessions.Machine as ISlicedMachine)?.ContinueRestore() == true || _tree.HashSome();

    bool IRestorable.EndRestore()
    {
        if (_restoredParts != PartCount || !sessions.Machine.EndRestore())
            return false;
        _tree.Update().CopyTo(_restoredDigests.AsSpan(OwnParts));
        return true;
    }

    /// <summary>Makes the restored snapshot the latest one.</summary>
    public void OnRestored(in SnapshotIdentity identity) => SetSnapshot(identity, _restoredDigests);

    private bool RestorePosition(ReadOnlySpan<byte> part, ref ConfigurationAt? configuration)
    {
        var r = new ByteReader(part);
        r.Bytes(sizeof(long) + sizeof(ulong)); // the index and the term, which the digest covers
        long since = r.Int64();
        if (
            ClusterConfiguration.Decode(r.Sized()) is not { } members
            || MembershipTable.Read(ref r, options.CheckpointEvery, options.Window) is not { } table
        )
            return false;
        (_table, configuration) = (table, new ConfigurationAt(since, members));
        return true;
    }
}
