using Quorate.Primitives;
using Quorate.Primitives.Maps;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Compares the key family of a write that begins a map in this partition with the map's family in this member's replicas of the group's
/// other partitions (keys.md §8). A write that agrees with them never waits.
/// </summary>
internal sealed class SiblingFamilies(RowStore own, ISessions sessions, ICluster cluster)
{
    private readonly PartitionReads _reads = new();
    private readonly ByteWriter _query = new(64);
    private readonly ByteWriter _answer = new(16);

    /// <summary>The map of the last write that passed. Further writes like it pass in the same turn without a lookup.</summary>
    private readonly ByteWriter _passedName = new(64);
    private (long Micros, PrimitiveKind Kind, KeyFamily Family) _passed;

    /// <summary>Checks a command, and begins to confirm a conflict if there is one.</summary>
    public FamilyConflict? FindConflict(in ClientRequest request)
    {
        var parts = request.Parts();
        for (int left = parts.Int32(); left > 0 && parts.Ok; left--)
            if (Check(ClientRequest.ReadPart(ref parts)) is { } conflict)
                return conflict;
        return Check(request);
    }

    private static KeyFamily FamilyOf(in ClientRequest request)
    {
        if (
            request.Kind is not (PrimitiveKind.Map or PrimitiveKind.CounterMap)
            || request.Operation?.Has(OperationTraits.HasChanges) != true
        )
            return default;
        var r = new ByteReader(request.Arguments);
        FenceMark.Read(ref r);
        for (int left = r.Int32(); left > 0 && r.Ok; left--)
            if (DataChange.Read(ref r) is { Action: DataAction.Set or DataAction.Add, Family: { IsKnown: true } family } && r.Ok)
                return family;
        return default;
    }

    private static RowStore StoreOf(SessionHost replica) => ((PartitionStateMachine)replica.Machine).Store;

    private FamilyConflict? Check(in ClientRequest request)
    {
        var family = FamilyOf(request);
        var write = (sessions.Now.Micros, request.Kind, family);
        if (!family.IsKnown || (write == _passed && request.Name.SequenceEqual(_passedName.Written)))
            return null;
        _query.Clear();
        _query.Byte((byte)request.Kind);
        _query.Sized(request.Name);
        _query.Byte((byte)DataOperation.Family);
        default(FenceMark).Write(_query);
        if (!RecordIn(own, _query.Written).IsKnown && FindDissenter(family) is { } other && TryConfirm(other, family) is { } conflict)
            return conflict;
        _passed = write;
        _passedName.Clear();
        _passedName.Bytes(request.Name);
        return null;
    }

    /// <summary>Finds a replica in which the map has another family, unless it has this one in any.</summary>
    private Runtime.Partition? FindDissenter(KeyFamily family)
    {
        Runtime.Partition? dissenter = null;
        foreach (var sibling in cluster.Siblings)
        {
            var recorded = RecordIn(StoreOf(sibling.Sessions), _query.Written);
            if (recorded == family)
                return null;
            dissenter ??= recorded.IsKnown ? sibling : null;
        }
        return dissenter;
    }

    /// <summary>Reads the record again after a read index, because the replica may not have applied a deletion of the map yet.</summary>
    private FamilyConflict? TryConfirm(Runtime.Partition other, KeyFamily family)
    {
        var conflict = new FamilyConflict();
        byte[] query = _query.Written.ToArray();
        return _reads.TryBegin(sessions.Now, other, Confirm) ? conflict : null;

        void Confirm(SessionHost current)
        {
            var recorded = RecordIn(StoreOf(current), query);
            conflict.Reason = recorded.IsKnown && recorded != family ? KeyFamilies.Mismatch(recorded, family) : null;
            conflict.IsSettled = true;
            sessions.OnFrontendWork();
        }
    }

    private KeyFamily RecordIn(RowStore store, ReadOnlySpan<byte> query)
    {
        _answer.Clear();
        store.Query(query, _answer);
        var r = new ByteReader(_answer.Written);
        return (AnswerCode)r.Byte() == AnswerCode.Done ? KeyFamily.From(r.Int64()) : default;
    }
}

/// <summary>A suspected conflict of key families, for which a command waits.</summary>
internal sealed class FamilyConflict
{
    public bool IsSettled { get; set; }

    /// <summary>Gets or sets why the command is refused, or <see langword="null"/> if the conflict is not confirmed.</summary>
    public string? Reason { get; set; }

    /// <summary>Gets or sets the action that audits the refusal.</summary>
    public Action<string>? Audit { get; set; }
}
