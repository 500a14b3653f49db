using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Recognizes the removal of a registered entry by its own session, which needs no permission (access.md §3).</summary>
internal static class OwnedEntries
{
    /// <summary>
    /// Determines whether a command only removes one entry that the session owns. The command must name the entry's version, so it has
    /// no effect if another client replaces the entry first. It must not have a fence, which could raise a mark.
    /// </summary>
    public static bool IsRemoval(in ClientRequest request, RowStore space, long session)
    {
        if (request.Operation?.Has(OperationTraits.HasChanges) != true)
            return false;
        var r = new ByteReader(request.Arguments);
        if (FenceMark.Read(ref r).Kind != default || r.Int32() != 1)
            return false;
        var change = DataChange.Read(ref r);
        return r.Ok
            && change is { Action: DataAction.Remove, Condition: DataCondition.HasVersion }
            && space.TryGetRow(request.Kind, request.Name, change.Key, out var row)
            && row.Owner == session
            && row.Version == change.Version;
    }
}
