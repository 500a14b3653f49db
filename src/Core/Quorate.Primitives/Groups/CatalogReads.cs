using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>Answers the reads of the catalog.</summary>
internal static class CatalogReads
{
    public static AnswerCode Answer(GroupOperation operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        if (operation is not (GroupOperation.Read or GroupOperation.Describe))
            throw new FunctionException("this member's release does not know this question about groups");
        string name = arguments.Text();
        var found =
            name == GroupRow.AllWithHealth ? rows.GroupChecks!.WithHealth()
            : name.Length == 0 ? CatalogRows.All(rows)
            : CatalogRows.Find(rows, name) is { } one ? [one]
            : [];
        if (operation == GroupOperation.Read)
            found = [.. found.Select(group => ForOlderClient(group, name))];
        answer.Int32(found.Count);
        foreach (var group in found)
            answer.Sized(group.Encode());
        if (found.Count == 0 && operation == GroupOperation.Describe && rows.GroupChecks!.IsDeclared(name))
            answer.Bool(true); // the leader is going to create the group; older clients do not read this
        return AnswerCode.Done;
    }

    /// <summary>Hides partitions from a client that would take one of them for a whole map (keys.md §3).</summary>
    private static GroupRow ForOlderClient(GroupRow group, string asked)
    {
        const string reason = "the group is partitioned by key, which this client does not support: upgrade the client to release 0.2.0";
        Mutants.Swap(Mutant.OlderClientRoutesByName, ref group, group with { IsByKey = false });
        return !group.IsByKey ? group
            : asked is "" or GroupRow.AllWithHealth ? group with { IsByKey = false, Partitions = [], Trouble = reason }
            : throw new FunctionException(reason);
    }
}
