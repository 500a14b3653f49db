using System.Globalization;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Refuses requests for keys that belong to another partition of a group that is partitioned by key (keys.md §3).</summary>
internal static class KeyPlacement
{
    /// <summary>Checks an authorized request. Malformed arguments pass, because the primitive refuses them.</summary>
    /// <returns>The refusal, or <see langword="null"/> if all keys of the request belong here.</returns>
    public static Refusal? Check(KeyShare share, ClientFrame frame, in ClientRequest request)
    {
        Mutants.Swap(Mutant.ForeignKeyAccepted, ref share, default);
        if (!share.IsByKey || frame == ClientFrame.Follow)
            return null;
        var parts = request.Parts();
        for (int left = parts.Int32(); left > 0 && parts.Ok; left--)
            if (CheckKeys(share, ClientRequest.ReadPart(ref parts)) is { } refusal)
                return refusal;
        return CheckKeys(share, request);
    }

    /// <summary>Replaces the limit with which an encoded <see cref="DataOperation.SetBounded"/> ends by this partition's share.</summary>
    public static void DivideSizeLimit(KeyShare share, in PrimitiveRequest command, ByteWriter request)
    {
        if (!share.IsByKey || command is not { Kind: PrimitiveKind.Map, Operation: (byte)DataOperation.SetBounded })
            return;
        if (command.Arguments.Length < sizeof(long))
            return;
        request.PatchInt64(request.Length - sizeof(long), new ByteReader(command.Arguments[^sizeof(long)..]).Int64() / share.Partitions);
    }

    private static Refusal? CheckKeys(KeyShare share, in ClientRequest request)
    {
        if (!KeySlots.IsKeyed(request.Kind) || request.Operation is not { } operation)
            return null;
        bool isMultimap = request.Kind == PrimitiveKind.Multimap;
        var r = new ByteReader(request.Arguments);
        if (operation is { Path: RequestPath.Command, Code: (byte)ExportOperation.Load })
            return CheckLoaded(share, r, isMultimap);
        if (operation.Has(OperationTraits.Fenced))
            FenceMark.Read(ref r);
        if (!operation.Has(OperationTraits.HasChanges))
        {
            bool hasKey = request.Path == RequestPath.Watch || operation is { Path: RequestPath.Ask, Code: (byte)DataOperation.Get };
            var key = r.Sized();
            return hasKey && !isMultimap && r.Ok ? CheckKey(share, key) : null;
        }
        for (int left = r.Int32(); left > 0; left--)
        {
            var change = DataChange.Read(ref r);
            if (r.Failed)
                break;
            if (change.Action == DataAction.RemoveRange)
                continue;
            if ((isMultimap ? CheckPair(share, change) : CheckKey(share, change.Key)) is { } refusal)
                return refusal;
        }
        return null;
    }

    private static Refusal? CheckLoaded(KeyShare share, ByteReader r, bool isMultimap)
    {
        r.Int64();
        for (int left = r.Int32(); left > 0; left--)
        {
            var entry = ExportEntry.Read(ref r);
            if (!r.Ok)
                break;
            var change = new DataChange
            {
                Action = DataAction.Set,
                Key = entry.Key,
                Version = entry.KeyLength,
            };
            if ((isMultimap ? CheckPair(share, change) : CheckKey(share, change.Key)) is { } refusal)
                return refusal;
        }
        return null;
    }

    private static Refusal? CheckPair(KeyShare share, in DataChange change)
    {
        if (change.Condition != DataCondition.HasVersion && change.Version > 0 && change.Version <= change.Key.Length)
            return CheckKey(share, change.Key[..(int)change.Version]);
        return change.Action is not (DataAction.Set or DataAction.Add)
            ? null
            : new(AnswerCode.Invalid, "in a group that is partitioned by key, an addition to a multimap must state the length of its key");
    }

    private static Refusal? CheckKey(KeyShare share, ReadOnlySpan<byte> key)
    {
        int index = GroupRow.PartitionOf(KeySlots.Of(key), share.Partitions);
        return index == share.Index
            ? null
            : new(
                AnswerCode.Invalid,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"the key belongs to the group's partition at index {index}, but was sent to the one at index {share.Index}"
                )
            );
    }
}
