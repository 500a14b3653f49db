using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Quorate.Jobs;

/// <summary>Compares arguments with their deserialized copy, field by field. Comparing two encodings would miss what encoding loses.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = ArgumentShape.Optional)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = ArgumentShape.Optional)]
internal sealed class ArgumentLoss
{
    public const string Remedy =
        "Keep data in public properties, or add a JsonConverter. Mark a field that may be lost with [JsonIgnore]. "
        + "Copy an object that occurs twice. Give one from a static field an Equals that compares all its contents.";

    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> s_fields = new();

    /// <summary>The pairs that are being compared or were found to be equal. They end the recursion in a cycle.</summary>
    private readonly Dictionary<object, object> _paired = new(ReferenceEqualityComparer.Instance);

    /// <summary>Describes the first difference, or returns null.</summary>
    public static string? Find(object? original, object? copy) => new ArgumentLoss().Compare(original, copy, "");

    /// <summary>Gets the fields of a type and its base types, without those that the application ignores.</summary>
    public static FieldInfo[] FieldsOf(Type type) =>
        s_fields.GetOrAdd(type, static type =>
            [.. type.GetFields(Declared).Where(static field => !IsIgnored(field)), .. type.BaseType is { } parent ? FieldsOf(parent) : []]
        );

    private static bool IsIgnored(FieldInfo field) =>
        (field.GetCustomAttribute<JsonIgnoreAttribute>() ?? PropertyOf(field)?.GetCustomAttribute<JsonIgnoreAttribute>())
            is { Condition: JsonIgnoreCondition.Always };

    private static PropertyInfo? PropertyOf(FieldInfo field) =>
        Array.Find(field.DeclaringType!.GetProperties(Declared), property => property.Name == NameOf(field));

    private static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    /// <summary>Returns null for a collection that compares its items in the default way.</summary>
    private static object? ComparerOf(object collection)
    {
        var property = collection.GetType().GetProperty("Comparer") ?? collection.GetType().GetProperty("KeyComparer");
        if (property?.GetValue(collection) is not { } comparer)
            return null;
        var standard = comparer.GetType().GetProperty("Default", BindingFlags.Static | BindingFlags.Public | BindingFlags.FlattenHierarchy);
        bool isOrdinalEquality = comparer == StringComparer.Ordinal && property.PropertyType == typeof(IEqualityComparer<string>);
        return isOrdinalEquality || standard?.GetValue(null) == comparer ? null : comparer;
    }

    /// <summary>Returns the same number for values that <see cref="Compare"/> finds equal.</summary>
    private static int HashOf(object? value, int depth = 4) =>
        value switch
        {
            IComparable and not ITuple when value is Enum || ArgumentShape.IsOfFramework(value.GetType()) => value.GetHashCode(),
            null or IEnumerable => 0,
            _ when depth == 0 || IsOpaque(value) => 0,
            _ => FieldsOf(value.GetType()).Aggregate(0, (hash, field) => HashCode.Combine(hash, HashOf(field.GetValue(value), depth - 1))),
        };

    private static bool IsOpaque(object value) =>
        value is JsonElement or Memory<byte> or ReadOnlyMemory<byte>
        || (value is not (ValueType or ITuple) && ArgumentShape.IsOfFramework(value.GetType()));

    private string? Compare(object? original, object? copy, string path)
    {
        if (ReferenceEquals(original, copy) || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            return null;
        string name = ArgumentShape.NameOf(path);
        if (original is null || copy is null)
            return $"{name} is not stored";
        if (original is JsonNode)
            return null;
        if (original is IEnumerable items and not string && copy is IEnumerable copies)
            return ComparePair(original, copy, () => CompareCollections(items, copies, path));
        var type = original.GetType();
        if (type != copy.GetType())
            return $"{name} is a {type.Name}, but is read as a {copy.GetType().Name}";
        if (!type.IsEnum && !ArgumentShape.IsOfFramework(type))
            return _paired.TryGetValue(original, out object? other) && !other.Equals(copy)
                ? $"{name} is an object that occurs twice, but is read as two objects that are not equal"
                : ComparePair(original, copy, () => CompareObjects(original, copy, path));
        if (original is IComparable and not ITuple)
            return original.Equals(copy) ? null : $"{name} is not stored";
        return IsOpaque(original) ? null : CompareFields(original, copy, path);
    }

    private string? ComparePair(object original, object copy, Func<string?> compare)
    {
        if (ReferenceEquals(_paired.GetValueOrDefault(original), copy))
            return null;
        _paired[original] = copy;
        string? loss = compare();
        if (loss is not null)
            _paired.Remove(original);
        return loss;
    }

    private string? CompareObjects(object original, object copy, string path)
    {
        var type = original.GetType();
        if (type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute)))
            return type.IsDefined(typeof(JsonConverterAttribute))
                ? null
                : $"{ArgumentShape.NameOf(path)} is an inline array or a fixed buffer, which is not stored";
        if (CompareFields(original, copy, path) is { } loss)
            return loss;
        return path.Length > 0 && StaticObjects.FieldOf(original) is { } constant && !original.Equals(copy)
            ? $"{path} is taken from {constant.DeclaringType!.Name}.{NameOf(constant)}, but is read as an object that does not equal it"
            : null;
    }

    private string? CompareFields(object original, object copy, string path) =>
        FieldsOf(original.GetType())
            .Select(field => Compare(field.GetValue(original), field.GetValue(copy), ArgumentShape.PathOf(path, NameOf(field))))
            .FirstOrDefault(static loss => loss is not null);

    private string? CompareCollections(IEnumerable original, IEnumerable copy, string path)
    {
        if (original is byte[] bytes && copy is byte[] copiedBytes && bytes.AsSpan().SequenceEqual(copiedBytes))
            return null;
        if (ArgumentShape.IsUninitialized(original) || ArgumentShape.IsUninitialized(copy))
            return null;
        if (ComparerOf(original)?.GetType() != ComparerOf(copy)?.GetType())
            return $"the comparer of {path} is not stored";
        List<object?> items = [.. original],
            copies = [.. copy];
        if (items.Count != copies.Count)
            return $"the items of {path} are not all stored";
        ILookup<int, object?>? unordered = null;
        for (int i = 0; i < items.Count; i++)
            if (Compare(items[i], copies[i], path + "[]") is { } loss && (original is IList || !HasCopy(items[i])))
                return loss;
        return null;

        bool HasCopy(object? item) =>
            (unordered ??= copies.ToLookup(static one => HashOf(one)))[HashOf(item)].Any(one => Compare(item, one, path) is null);
    }
}
