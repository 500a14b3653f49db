using System.Text.Json;
using static Quorate.Jobs.ArgumentShape;

namespace Quorate.Jobs;

/// <summary>A change of what stored arguments mean.</summary>
/// <param name="Text">The causes and their remedies.</param>
/// <param name="IsRename">Whether the job has an unknown argument, and also lacks a required one.</param>
internal sealed record ArgumentChange(string Text, bool IsRename);

/// <summary>Compares stored arguments with what a worker has made of them.</summary>
internal sealed class ArgumentComparison(ArgumentShape read, Dictionary<string, string> written)
{
    private const int MaxDescribed = 5;

    private static readonly string[] s_smallIntegers =
    [
        nameof(SByte),
        nameof(Byte),
        nameof(Int16),
        nameof(UInt16),
        nameof(Int32),
        nameof(UInt32),
    ];
    private static readonly string[] s_integers = [.. s_smallIntegers, nameof(Int64), nameof(UInt64), nameof(Int128), nameof(UInt128)];
    private static readonly JsonDocumentOptions s_anySyntax = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = int.MaxValue,
    };

    private readonly HashSet<string> _stored = new(read.PathComparer);
    private readonly HashSet<string> _objects = new(read.PathComparer);
    private readonly HashSet<string> _numbers = new(read.PathComparer);

    /// <summary>The unknown properties, and whether any of them has a value.</summary>
    private readonly Dictionary<string, bool> _unknown = [];

    public static ArgumentChange? Find(byte[] bytes, JobTicket ticket, ArgumentShape read)
    {
        if (read.KindsAt("")!.SetEquals([Any]))
            return null; // the application's own serializer or converter decides what the bytes mean
        using var json = JsonDocument.Parse(bytes, s_anySyntax);
        var comparison = new ArgumentComparison(read, ticket.Shape ?? []);
        comparison.Visit(json.RootElement, "");
        return comparison.Describe(ticket.Loss);
    }

    /// <summary>An integer that does not fit its new type is unreadable, so it needs no check here.</summary>
    private static bool KeepsMeaning(string from, string to) =>
        from == to
        || from == Any
        || to == Any
        || (from, to) is (Set, List)
        || (s_integers.Contains(from) && (s_integers.Contains(to) || to == nameof(Decimal)))
        || (s_smallIntegers.Contains(from) && to == nameof(Double));

    private static string Sentence(IEnumerable<string> causes, string remedy) =>
        string.Join("; ", causes.Take(MaxDescribed)) is { Length: > 0 } text ? $"{text}. {remedy} " : "";

    private ArgumentChange? Describe(string? loss)
    {
        // An unchanged type lacks the values that the serializer omits, so those matter only beside an unknown property.
        var unset = read.FindUnset(_stored.Contains).Where(one => _objects.Contains(one.Parent) && (!one.IsOmitted || _unknown.Count > 0));
        string[] missing = [.. unset.Select(static one => one.Path)];
        var unknown = _unknown.Where(one => one.Value || missing.Length > 0).Select(static one => one.Key);
        string text =
            Sentence(
                unknown.Select(static path => $"{path} is stored, but unknown"),
                "Keep a renamed property's name with [JsonPropertyName], or a removed one with [JsonIgnore]."
            )
            + Sentence(
                missing.Select(static path => $"{path} is required, but not stored"),
                "Make a new property nullable, or give its parameter a default value. If zero or false is right for it, mark it with "
                    + "[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]."
            )
            + Sentence(
                written.Select(one => DescribeChange(one.Key, one.Value)).OfType<string>(),
                "Keep the types of properties, and the names and numbers of enum values and derived types."
            )
            + Sentence(
                loss is null
                    ? read.Unstored.Where(path => !written.ContainsKey(path)).Select(static path => $"the fields of {path} are not stored")
                    : [loss],
                ArgumentLoss.Remedy
            );
        return text.Length == 0 ? null : new(text.TrimEnd(), IsRename: missing.Length > 0 && _unknown.Count > 0);
    }

    private string? DescribeChange(string path, string kinds)
    {
        if (
            kinds == Computed
            || read.KindsAt(path) is not { } own
            || kinds.Split('|').All(kind => own.Any(other => KeepsMeaning(kind, other)))
        )
            return null;
        if (_stored.Contains(path) || path.EndsWith("[]", StringComparison.Ordinal))
            return own.Count == 0 ? null : $"{path} was enqueued as {kinds}, but is now {string.Join('|', own)}";

        // The name of an enum's value or a derived type matters only if its number was stored.
        return path.LastIndexOf('=') is > 0 and var end && _numbers.Contains(path[..end])
            ? $"{path} was enqueued as {kinds}, but is now {(own.Count == 0 ? "undefined" : string.Join('|', own))}"
            : null;
    }

    private void Visit(JsonElement json, string path)
    {
        if (read.KindsAt(path) is not { } kinds)
            return;
        if (json.ValueKind == JsonValueKind.Number)
            _numbers.Add(path);
        else if (json.ValueKind == JsonValueKind.Array)
            foreach (var item in json.EnumerateArray())
                Visit(item, path + "[]");
        else if (json.ValueKind == JsonValueKind.Object && !json.TryGetProperty("$ref", out _))
            VisitObject(json, path, kinds);
    }

    private void VisitObject(JsonElement json, string path, IReadOnlySet<string> kinds)
    {
        if (json.TryGetProperty("$values", out var values))
            Visit(values, path);
        else if (kinds.Contains(Dictionary))
            foreach (var entry in json.EnumerateObject())
                Visit(entry.Value, path + "[]");
        else if (kinds.Contains(Record))
            VisitRecord(json, path);
    }

    private void VisitRecord(JsonElement json, string path)
    {
        string? name = read.DiscriminatorAt(path);
        string own =
            name is not null
            && json.TryGetProperty(name, out var type)
            && PathOfDerived(path, type) is var derived
            && read.KindsAt(derived) is not null
                ? derived
                : path;
        _objects.Add(own);
        foreach (var property in json.EnumerateObject().Where(static property => property.Name != "$id"))
            VisitProperty(
                property.Value,
                PathOf(property.Name == name ? path : own, property.Name),
                acceptsUnknown: read.KindsAt(own)!.Contains(Any)
            );
    }

    private void VisitProperty(JsonElement value, string path, bool acceptsUnknown)
    {
        _stored.Add(path);
        if (read.KindsAt(path) is not null)
            Visit(value, path);
        else if (!acceptsUnknown && written.GetValueOrDefault(path) != Computed)
            _unknown[path] = _unknown.GetValueOrDefault(path) || value.ValueKind != JsonValueKind.Null;
    }
}
