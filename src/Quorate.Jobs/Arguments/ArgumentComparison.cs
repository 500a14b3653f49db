using System.Text.Json;
using static Quorate.Jobs.ArgumentShape;

namespace Quorate.Jobs;

/// <summary>A change of what stored arguments mean.</summary>
/// <param name="Text">The causes and their remedies.</param>
/// <param name="IsRename">Whether the job has an argument that reaches no property, and also lacks a required one.</param>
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
    private readonly Dictionary<string, ValueDigest> _values = new(read.PathComparer);

    /// <summary>The stored properties that the type ignores, or keeps only as extension data.</summary>
    private readonly HashSet<string> _unused = [];

    /// <summary>The path that each polymorphic object would have under another declared type, and its actual path.</summary>
    private readonly List<KeyValuePair<string, string>> _aliases = [];

    /// <summary>The unknown properties, and whether any of them has a value.</summary>
    private readonly Dictionary<string, bool> _unknown = [];

    private bool _hasReferences;

    /// <param name="bytes">The stored arguments.</param>
    /// <param name="ticket">The ticket of the job.</param>
    /// <param name="read">The shape of the deserialized arguments.</param>
    /// <param name="roundTrip">Deserializes the bytes and serializes the result. It is null if the application accepts losses.</param>
    public static ArgumentChange? Find(byte[] bytes, JobTicket ticket, ArgumentShape read, Func<byte[]>? roundTrip)
    {
        if (read.KindsAt("")!.SetEquals([Any]))
            return null; // the application's own serializer or converter decides what the bytes mean
        var stored = Of(bytes, read, ticket.Shape ?? []);
        var (altered, failure) = stored.TryFindAltered(roundTrip);
        return stored.Describe(ticket.Loss, altered, failure);
    }

    private static ArgumentComparison Of(byte[] bytes, ArgumentShape read, Dictionary<string, string> written)
    {
        using var json = JsonDocument.Parse(bytes, s_anySyntax);
        var comparison = new ArgumentComparison(read, written);
        comparison.Visit(json.RootElement, "");
        return comparison;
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

    /// <summary>References move values to other paths if the order of a collection changes, so such values are not compared.</summary>
    private (string[] Paths, string? Failure) TryFindAltered(Func<byte[]>? roundTrip)
    {
        try
        {
            return (roundTrip is null || _hasReferences ? [] : FindAltered(roundTrip), null);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return ([], $"The arguments cannot be checked by serializing them again: {failure.Message}");
        }
    }

    /// <summary>Lists the paths whose values a round trip changes, without those that differ each time, such as the current time.</summary>
    private string[] FindAltered(Func<byte[]> roundTrip)
    {
        var result = Of(roundTrip(), read, written);
        var omitted = written.Where(static one => one.Value != Any).Select(static one => one.Key);
        string[] paths = [.. _values.Keys.Union(omitted, read.PathComparer).Where(path => IsData(path) && Differs(result, path))];
        var again = paths.Length == 0 ? result : Of(roundTrip(), read, written);
        return [.. paths.Where(path => !result.Differs(again, path))];
    }

    private bool IsData(string path) => written.GetValueOrDefault(path) != Computed && !read.Converted.Contains(path);

    private bool IsComputed(string path) => read.KindsAt(path)?.Contains(Computed) == true;

    private bool Differs(ArgumentComparison other, string path) =>
        ValueDigest.Differ(_values.GetValueOrDefault(path), other._values.GetValueOrDefault(path));

    private ArgumentChange? Describe(string? loss, string[] altered, string? failure)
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
                altered.Where(path => !IsComputed(path)).Select(static path => $"{NameOf(path)} is not read as it was enqueued"),
                "Keep the constructors, initializers, comparers and discriminators that read it."
            )
            + Sentence(
                written.Select(one => DescribeChange(Resolve(one.Key), one.Value)).OfType<string>(),
                "Keep the types of properties, and the names and numbers of enum values and derived types."
            )
            + Sentence(
                loss is null
                    ? read.Unstored.Where(path => !written.ContainsKey(path)).Select(static path => $"the fields of {path} are not stored")
                    : [loss],
                ArgumentLoss.Remedy
            )
            + failure;
        bool hasOrphan = _unknown.Count > 0 || _unused.Count > 0 || altered.Any(IsComputed);
        return text.Length == 0 ? null : new(text.TrimEnd(), IsRename: missing.Length > 0 && hasOrphan);
    }

    /// <summary>Translates a path of the producer, whose property may have been declared as a base type or as a derived type.</summary>
    private string Resolve(string path) =>
        _aliases.Aggregate(path, (own, alias) =>
            read.KindsAt(own) is null && own.StartsWith(alias.Key, StringComparison.Ordinal) ? alias.Value + own[alias.Key.Length..] : own
        );

    private string? DescribeChange(string path, string kinds)
    {
        if (
            kinds is Computed or ""
            || read.KindsAt(path) is not { } own
            || kinds.Split('|').All(kind => own.Any(other => KeepsMeaning(kind, other)))
        )
            return null;
        if (_stored.Contains(path) || path.EndsWith("[]", StringComparison.Ordinal))
            return own.Count == 0 ? null : $"{path} was enqueued as {kinds}, but is now {string.Join('|', own)}";

        // The name of an enum's value or a derived type matters only if its number was stored, or was omitted as zero.
        return path.LastIndexOf('=') is > 0 and var end && HasNumber(path[..end], isZero: path[end..] == "=0")
            ? $"{path} was enqueued as {kinds}, but is now {(own.Count == 0 ? "undefined" : string.Join('|', own))}"
            : null;
    }

    private bool HasNumber(string path, bool isZero) =>
        _values.TryGetValue(path, out var values) ? values.HasNumbers || (isZero && read.Omits(path)) : isZero;

    private ValueDigest ValuesAt(string path) => _values.TryGetValue(path, out var values) ? values : _values[path] = new();

    private void Visit(JsonElement json, string path)
    {
        if (read.KindsAt(path) is not { } kinds || (kinds.Contains(Any) && !kinds.Contains(Record)))
            return;
        if (json.ValueKind == JsonValueKind.Array)
            VisitItems(json.EnumerateArray(), path);
        else if (json.ValueKind != JsonValueKind.Object)
            ValuesAt(path).Add(json, isText: kinds.Contains(nameof(String)) || kinds.Contains(Computed));
        else if (json.TryGetProperty("$ref", out _))
            _hasReferences = true;
        else
            VisitObject(json, path, kinds);
    }

    private void VisitItems(IEnumerable<JsonElement> items, string path)
    {
        var (values, itemPath) = (ValuesAt(path), path + "[]");
        foreach (var item in items)
        {
            values.AddItem();
            Visit(item, itemPath);
        }
    }

    private void VisitObject(JsonElement json, string path, IReadOnlySet<string> kinds)
    {
        if (json.TryGetProperty("$values", out var values))
        {
            Visit(values, path);
            return;
        }
        ValuesAt(path).AddItem();
        if (kinds.Contains(Dictionary))
            VisitItems(json.EnumerateObject().Where(static entry => entry.Name != "$id").Select(static entry => entry.Value), path);
        else if (kinds.Contains(Record))
            VisitRecord(json, path);
    }

    private void VisitRecord(JsonElement json, string path)
    {
        string? name = read.DiscriminatorAt(path);
        string own = name is not null && json.TryGetProperty(name, out var type) ? VisitDiscriminator(type, path, name) : path;
        _objects.Add(own);
        foreach (var property in json.EnumerateObject().Where(static property => property.Name != "$id"))
            VisitProperty(
                property.Value,
                PathOf(property.Name == name ? path : own, property.Name),
                acceptsUnknown: read.KindsAt(own)!.Contains(Any)
            );
    }

    /// <returns>The path of the object's properties.</returns>
    private string VisitDiscriminator(JsonElement type, string path, string name)
    {
        ValuesAt(PathOf(path, name)).Add(type, isText: true);
        string derived = PathOfDerived(path, type);
        var (other, own) = read.KindsAt(derived) is null ? (derived, path) : (path, derived);
        string prefix = PathOf(other, "");
        if (!_aliases.Exists(alias => alias.Key == prefix))
            _aliases.Add(new(prefix, PathOf(own, "")));
        return own;
    }

    private void VisitProperty(JsonElement value, string path, bool acceptsUnknown)
    {
        _stored.Add(path);
        if (read.Ignored.Contains(path) || (acceptsUnknown && read.KindsAt(path) is null))
            AddUnused(path);
        if (read.KindsAt(path) is not null)
            Visit(value, path);
        else if (!acceptsUnknown && written.GetValueOrDefault(path) != Computed)
            _unknown[path] = _unknown.GetValueOrDefault(path) || value.ValueKind != JsonValueKind.Null;
    }

    /// <summary>A value that was already computed or extension data for the producer has not lost its property.</summary>
    private void AddUnused(string path)
    {
        if (written.Count == 0 || written.GetValueOrDefault(path, Computed) != Computed)
            _unused.Add(path);
    }
}
