using Quorate.Protocols.Pbft;
using Quorate.Runtime.History;
using Quorate.Runtime.Sessions;
using Voters = Quorate.Protocols.Pbft.Membership;

namespace Quorate.Runtime.Certified;

/// <summary>
/// Applies decided PBFT slots (pbft.md, What the host must do, 4 and 5): the commands of each envelope at the batch's agreed time,
/// and membership approvals. At checkpoints, it computes the digests that a quorum certifies. Certificates and signatures differ between
/// members and never enter the state.
/// </summary>
internal sealed class CertifiedState(SessionHost sessions, PbftOptions options, ReplicaHistory history)
{
    /// <summary>The parts that precede those of the state machine: membership, sessions and direct clients.</summary>
    private const int OwnParts = 3;
    public const int PartCount = OwnParts + StateTree.Parts;

    private readonly StateTree _tree = new(
        sessions.Machine as IBucketedMachine ?? throw new InvariantException("StateCanBeCertified", "the machine has no buckets")
    );
    private readonly ByteWriter _part = new(4096);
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

    public void Apply(in EntryView entry)
    {
        var decision = Decision.Read(entry.Payload.ToArray());
        Invariant.That(decision?.Slot == entry.Index, "DecisionReadable", $"the entry at {entry.Index} is no decision of this slot");
        sessions.BeginBatch(entry.Index, entry.Term);
        history.Add(entry.Term, EntryKind.Command, decision!.Batch.Digest.A);
        _bytes += decision.Batch.Bytes.Length;
        foreach (var envelope in decision.Batch.Envelopes)
        {
            if (envelope.Kind == EnvelopeKind.Request)
            {
                ApplyRequests(envelope, decision.Batch.StampMillis);
                Ordered(envelope.Origin);
            }
            else if (envelope.Kind == EnvelopeKind.Direct)
            {
                if (Clients.Apply(envelope, decision.Batch.StampMillis, out long sequence) is { } result)
                    Answered(envelope.Origin, sequence, result);
            }
            else if (envelope.Kind == EnvelopeKind.Approval && Approval.Read(envelope.Body.Span) is { } approval)
                Approved(envelope.Origin, approval, _table.Apply(entry.Index, envelope.Origin, approval));
        }
        if (Membership.Latest is { Number: > 0 } latest && latest.Above == entry.Index)
            sessions.ApplyConfiguration(latest.Configuration);
    }

    /// <summary>
    /// Applies a member's commands at the batch's time (pbft.md §17 H4, H10). A member may act only for itself, and commands that a correct
    /// member would not send are ignored.
    /// </summary>
    private void ApplyRequests(Envelope envelope, long stamp)
    {
        if (Array.Find(sessions.Configuration.Members, m => m.Directory == envelope.Origin) is not { } member)
            return;
        var r = new ByteReader(envelope.Body.Span);
        while (!r.AtEnd && r.Ok)
        {
            if (!Command.TryRead(r.Sized(), out var command) || command.Kind < CommandKind.Request)
                return;
            Mutants.Swap(Mutant.PbftSpeaksForOthers, ref member, sessions.Configuration.Find(new ReplicaId(command.Member)) ?? member);
            if (command.Member != member.Id.Value)
                return;
            if (
                command.Kind is CommandKind.Request or CommandKind.Vote or CommandKind.Vouch
                && command.Position.Directory != member.Directory
            )
                return;
            command.Stamp = stamp;
            sessions.ApplyOrdered(command);
        }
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
            BeginSnapshot(parts, root);
        state = new StateAt(sessions.AppliedIndex, root, Snapshot.Index, _snapshotRoot, Membership.Digest);
        return begins;
    }

    public Digest[] Digests()
    {
        var parts = new Digest[PartCount];
        for (int i = 0; i < OwnParts; i++)
            parts[i] = Digest.Of(OwnPart(i));
        _tree.Update().CopyTo(parts.AsSpan(OwnParts));
        return parts;
    }

    private void BeginSnapshot(Digest[] parts, Digest root)
    {
        Snapshot = new SnapshotIdentity(sessions.AppliedIndex, sessions.AppliedTerm, root.A);
        _snapshotRoot = root;
        SnapshotParts = parts;
        _bytes = 0;
    }

    private ReadOnlySpan<byte> OwnPart(int part)
    {
        _part.Clear();
        if (part == 1)
            sessions.Table.WriteTo(_part, sorted: true);
        else if (part == 2)
            Clients.Write(_part);
        else
        {
            _part.Int64(sessions.AppliedIndex);
            _part.UInt64(sessions.AppliedTerm);
            _part.Int64(sessions.ConfigurationIndex);
            _part.Sized(sessions.Configuration.Encode());
            _table.Write(_part);
        }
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

    public ReadOnlySpan<byte> NextPart()
    {
        int part = _frozenPart++;
        if (part < OwnParts)
            return _frozenOwn[part];
        _part.Clear();
        _tree.WriteNext(_part);
        return _part.Written;
    }

    // ---- Restoring

    /// <summary>Restores one part. Parts must come in order, followed by <see cref="EndRestore"/>.</summary>
    public void Restore(int part, ReadOnlySpan<byte> bytes)
    {
        if (part == 0)
            _restored = bytes.ToArray();
        else if (part == 1)
            _restoredWell = sessions.Table.ReadFrom(bytes);
        else if (part == 2)
            _restoredWell &= Clients.Restore(bytes);
        else
            _tree.Restore(bytes);
    }

    private byte[] _restored = [];
    private bool _restoredWell;

    /// <summary>Finishes restoring. Returns <see langword="null"/> if the state does not match the snapshot's identity.</summary>
    public ConfigurationAt? EndRestore(in SnapshotIdentity identity)
    {
        var r = new ByteReader(_restored);
        long index = r.Int64();
        ulong term = r.UInt64();
        long since = r.Int64();
        var configuration = ClusterConfiguration.Decode(r.Sized());
        var table = MembershipTable.Read(ref r, options.CheckpointEvery, options.Window);
        if (
            !_restoredWell
            || !sessions.Machine.EndRestore()
            || configuration is null
            || table is null
            || index != identity.Index
            || term != identity.Term
        )
            return null;
        _table = table;
        var parts = new Digest[PartCount];
        parts[0] = Digest.Of(_restored);
        for (int i = 1; i < OwnParts; i++)
            parts[i] = Digest.Of(OwnPart(i));
        _tree.Update().CopyTo(parts.AsSpan(OwnParts));
        var root = StateList.RootOf(parts);
        if (root.A != identity.Digest)
            return null;
        Snapshot = identity;
        _snapshotRoot = root;
        SnapshotParts = parts;
        _bytes = 0;
        _restored = [];
        return new ConfigurationAt(since, configuration);
    }
}
