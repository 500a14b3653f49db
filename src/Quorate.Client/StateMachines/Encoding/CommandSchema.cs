namespace Quorate.Client.StateMachines;

/// <summary>A field, a type tag or an enum value in a <see cref="CommandSchema"/>.</summary>
/// <param name="Node">The node of its value, or -1 if it has none.</param>
/// <param name="Type">A field's type. Two types have the same name only if each holds all values of the other.</param>
internal sealed record SchemaMember(int Node, string? Type);

/// <summary>A member of one schema, and the member in the same place of another schema, if there is one.</summary>
internal readonly record struct MemberPair(int Node, string Parent, string Name, SchemaMember Own, SchemaMember? Other);

/// <summary>Describes the commands that a class can read, as a graph with a node per type. Node 0 lists the commands.</summary>
internal sealed record CommandSchema(List<Dictionary<string, SchemaMember>> Nodes)
{
    public static CommandSchema Of(Codec commands)
    {
        var (schema, numbers) = (new CommandSchema([]), new Dictionary<Codec, int>());
        NodeOf(commands);
        return schema;

        int NodeOf(Codec codec)
        {
            if (!numbers.TryAdd(codec, schema.Nodes.Count))
                return numbers[codec];
            Dictionary<string, SchemaMember> members = [];
            schema.Nodes.Add(members);
            foreach (var (name, inner, declared) in codec.Members)
                members.TryAdd(name, new(inner is null ? -1 : NodeOf(inner), declared is null ? null : NameOf(declared)));
            return numbers[codec];
        }
    }

    public SchemaMember? Find(int node, string name) => Nodes?.ElementAtOrDefault(node)?.GetValueOrDefault(name);

    /// <summary>Follows both schemas from their commands, so that the names of the other types do not matter.</summary>
    public IEnumerable<MemberPair> PairWith(CommandSchema? other)
    {
        var (visited, open) = (new HashSet<(string, int, int)>(), new Queue<(string Name, int Own, int Other)>([("", 0, 0)]));
        while (other is not null && open.TryDequeue(out var next))
            foreach (var (name, own) in Nodes[next.Own])
            {
                var theirs = other.Find(next.Other, name);
                yield return new(next.Own, next.Name, name, own, theirs);
                if (own.Node >= 0 && theirs is not null && visited.Add((name, own.Node, theirs.Node)))
                    open.Enqueue((name, own.Node, theirs.Node));
            }
    }

    public string? FindRetyped(CommandSchema? other) =>
        PairWith(other)
            .Where(static pair => pair.Other is not null && pair.Other.Type != pair.Own.Type)
            .Select(static pair => $"{pair.Parent}.{pair.Name}")
            .FirstOrDefault();

    /// <summary>The application's own types have no name here, because their fields are listed.</summary>
    private static string NameOf(Type type) =>
        type switch
        {
            _ when Nullable.GetUnderlyingType(type) is { } value => NameOf(value) + "?",
            { IsEnum: true } => "enum",
            _ when ScalarCodecs.Find(type) is not null => type.Name,
            { IsArray: true } => $"{(type.IsSZArray ? "list" : $"array{type.GetArrayRank()}")}<{NameOf(type.GetElementType()!)}>",
            _ when Codec.IsOpaque(type) => $"{KindOf(type)}<{string.Join(',', type.GenericTypeArguments.Select(NameOf))}>",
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
