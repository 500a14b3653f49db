namespace Quorate.Client.StateMachines;

/// <summary>Names each field, type and enum value as <c>parent.name</c>, so that copies can tell what the others can read.</summary>
internal static class MemberNames
{
    /// <summary>Lists the names in the form that copies of release 0.4 compare. With values, a scalar field's type follows a colon.</summary>
    public static string ReadableBy(Codec root, bool withValues) => List(root, (name, member) => !withValues
                ? (member.Codec is null ? [] : [name])
            : member.Codec is { Type: { IsEnum: false } type } && ScalarCodecs.Find(type) is not null ? [name, $"{name}:{type.Name}"]
            : [name]);

    /// <summary>
    /// Lists each member under its owner, and the type of every field after a colon. Two types have the same name only if each holds all
    /// values of the other.
    /// </summary>
    public static string TypesOf(Codec root) =>
        List(root, static (name, member) => member.Declared is { } type ? [ByOwner(member), $"{name}:{NameOf(type)}"] : [ByOwner(member)]);

    /// <summary>Names a member as <c>Type/name</c>, which tells apart the types of fields that have the same name.</summary>
    public static string ByOwner(CodecMember member) => $"{member.Owner.Name}/{member.Name}";

    /// <summary>Returns the members in one <see cref="TypesOf"/> list that the other lacks, although it has their owner.</summary>
    public static IEnumerable<string> FindMissing(string own, string other)
    {
        var owners = other.Split(' ').Where(static name => name.Contains('/')).Select(OwnerOf).ToHashSet();
        return own.Split(' ').Except(other.Split(' ')).Where(name => owners.Contains(OwnerOf(name)));

        static string OwnerOf(string name) => name.Split('/')[0];
    }

    /// <summary>Returns a field that the two lists have with different types.</summary>
    public static string? FindRetyped(string first, string second)
    {
        return Only(first, second).Intersect(Only(second, first)).FirstOrDefault()?.TrimStart('$');

        static IEnumerable<string> Only(string names, string others) =>
            names.Split(' ').Except(others.Split(' ')).Select(static name => name.Split(':')[0]);
    }

    private static string List(Codec root, Func<string, CodecMember, string[]> entriesOf)
    {
        var (names, visited) = (new SortedSet<string>(StringComparer.Ordinal), new HashSet<(string, Codec)>());
        Visit("", root);
        return string.Join(' ', names);

        void Visit(string parent, Codec codec)
        {
            foreach (var member in codec.Members)
            {
                names.UnionWith(entriesOf($"{parent}.{member.Name}", member));
                if (member.Codec is { } inner && visited.Add((member.Name, inner)))
                    Visit(member.Name, inner);
            }
        }
    }

    /// <summary>The application's own types have no name here, because their fields are listed.</summary>
    private static string NameOf(Type type) =>
        type switch
        {
            _ when Nullable.GetUnderlyingType(type) is { } value => NameOf(value) + "?",
            { IsEnum: true } => "enum",
            _ when ScalarCodecs.Find(type) is not null => type.Name,
            { IsArray: true } => $"{(type.IsSZArray ? "list" : $"array{type.GetArrayRank()}")}<{NameOf(type.GetElementType()!)}>",
            _ when Codecs.IsOpaque(type) => $"{KindOf(type)}<{string.Join(',', type.GenericTypeArguments.Select(NameOf))}>",
            _ => type.IsValueType ? "struct" : "object",
        };

    private static string KindOf(Type collection) =>
        collection.Name.Split('`')[0] switch
        {
            "HashSet" or "ISet" or "IReadOnlySet" => "set",
            "Dictionary" or "IDictionary" or "IReadOnlyDictionary" or "OrderedDictionary" => "dictionary",
            ("SortedSet" or "SortedDictionary" or "SortedList" or "Stack" or "PriorityQueue") and var ordered => ordered,
            _ => "list",
        };
}
