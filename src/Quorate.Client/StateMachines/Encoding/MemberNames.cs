namespace Quorate.Client.StateMachines;

/// <summary>Names each field, type and enum value as <c>parent.name</c>. A copy of release 0.4 lists only this of what it can read.</summary>
internal static class MemberNames
{
    public static string ReadableBy(Codec root, bool withValues)
    {
        var (names, visited) = (new SortedSet<string>(StringComparer.Ordinal), new HashSet<(string, Codec)>());
        Visit("", root);
        return string.Join(' ', names);

        void Visit(string parent, Codec codec)
        {
            foreach (var (name, inner, _) in codec.Members.Where(member => withValues || member.Codec is not null))
            {
                names.Add($"{parent}.{name}");
                if (withValues && inner is { Type.IsEnum: false } && ScalarCodecs.Find(inner.Type) is not null)
                    names.Add($"{parent}.{name}:{inner.Type.Name}");
                if (inner is not null && visited.Add((name, inner)))
                    Visit(name, inner);
            }
        }
    }

    /// <summary>Returns a field that the two lists have with different scalar types, which follow a colon.</summary>
    public static string? FindRetyped(string first, string second)
    {
        return Only(first, second).Intersect(Only(second, first)).FirstOrDefault();

        static IEnumerable<string> Only(string names, string others) =>
            names.Split(' ').Except(others.Split(' ')).Select(static name => name.Split(':')[0]);
    }
}
