using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Names each field, type and enum value as <c>parent.name</c>, so that copies can tell what the others can read.</summary>
internal static class MemberNames
{
    public static string ReadableBy(Codec root, bool withValues)
    {
        var (names, visited) = (new SortedSet<string>(StringComparer.Ordinal), new HashSet<(string, Codec)>());
        Visit("", root);
        return string.Join(' ', names);

        void Visit(string parent, Codec codec)
        {
            foreach (var (name, inner) in codec.Members.Where(member => withValues || member.Codec is not null))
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

    /// <summary>Returns the names that a reader of the value must know, and its other strings in the same form.</summary>
    public static List<string> UsedIn(ReadOnlySpan<byte> value)
    {
        var (used, parents, name) = (new List<string>(), new Stack<string>(), "");
        for (var json = Codec.Read(value); json.Read(); )
        {
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                name = json.GetString()!;
                if (json.Read() && !Codec.IsEmpty(json))
                    used.Add($"{parents.Peek()}.{name}");
            }
            if (json.TokenType == JsonTokenType.StartObject)
                parents.Push(name);
            else if (json.TokenType == JsonTokenType.EndObject)
                name = parents.Pop();
            else if (json.TokenType == JsonTokenType.String)
                used.AddRange(json.GetString()!.Split(", ").Select(flag => $"{name}.{flag}"));
        }
        return used;
    }
}
