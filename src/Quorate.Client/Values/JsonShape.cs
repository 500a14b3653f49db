using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Describes the properties that a type knows and needs at all depths, for <see cref="ShapeCheck"/>.</summary>
internal sealed class JsonShape
{
    private const string Optional = "A property whose metadata was trimmed is not reported as missing.";
    private readonly Dictionary<string, int> _indexes;

    private JsonShape(JsonTypeInfo type)
    {
        Type = type;
        _indexes = new(type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
    }

    public JsonTypeInfo Type { get; }

    /// <summary>Gets the shape of the items, if this is a collection or dictionary.</summary>
    public JsonShape? Items { get; private set; }

    public ShapeProperty[] Properties { get; private set; } = [];

    /// <summary>Gets whether the type has extension data, which holds the properties that it does not know.</summary>
    public bool KeepsUnknown { get; private set; }

    /// <summary>Gets the shapes of the derived types, by the text of their discriminators.</summary>
    public Dictionary<string, JsonShape?> Derived { get; } = [];

    /// <summary>Returns null if no value has properties, or if objects can be references to others.</summary>
    public static JsonShape? Of(JsonTypeInfo type) => type.Options.ReferenceHandler is null ? Of(type.Type, type.Options, []) : null;

    /// <summary>Returns the index of the current property, or -1. Properties usually come in their declared order.</summary>
    public int IndexOf(ref Utf8JsonReader json, int expected) =>
        expected < Properties.Length && json.ValueTextEquals(Properties[expected].Utf8Name)
            ? expected
            : _indexes.GetValueOrDefault(TextOf(ref json), -1);

    /// <summary>Returns the current name, string or number. Invalid UTF-8 must not fail a read that has succeeded.</summary>
    public static string TextOf(ref Utf8JsonReader json) =>
        json.ValueIsEscaped ? json.GetString()! : Encoding.UTF8.GetString(json.ValueSpan);

    private static JsonShape? Of(Type type, JsonSerializerOptions options, Dictionary<Type, JsonShape> known)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (known.TryGetValue(type, out var shape) || !options.TryGetTypeInfo(type, out var info) || info.Kind == JsonTypeInfoKind.None)
            return shape;
        shape = known[type] = new(info);
        if (info.Kind == JsonTypeInfoKind.Object)
            shape.FindProperties(known);
        else if ((shape.Items = ItemTypeOf(info) is { } item ? Of(item, options, known) : null) is null)
            known.Remove(type);
        return known.GetValueOrDefault(type);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
    private static Type? ItemTypeOf(JsonTypeInfo collection)
    {
        var item = collection
            .Type.GetInterfaces()
            .Append(collection.Type)
            .FirstOrDefault(static one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IEnumerable<>))
            ?.GenericTypeArguments[0];
        return collection.Kind == JsonTypeInfoKind.Dictionary ? item?.GenericTypeArguments.LastOrDefault() : item;
    }

    private static bool IsNonNullable(JsonPropertyInfo property)
    {
        if (property.PropertyType.IsValueType)
            return Nullable.GetUnderlyingType(property.PropertyType) is null;
        if (AppContext.TryGetSwitch("System.Reflection.NullabilityInfoContext.IsSupported", out bool isSupported) && !isSupported)
            return false;
        var nullability = property.AttributeProvider switch
        {
            PropertyInfo declared => new NullabilityInfoContext().Create(declared),
            FieldInfo declared => new NullabilityInfoContext().Create(declared),
            _ => null,
        };
        return nullability?.ReadState == NullabilityState.NotNull;
    }

    private void FindProperties(Dictionary<Type, JsonShape> known)
    {
        var parameters = FindConstructor()?.GetParameters() ?? [];
        KeepsUnknown = Type.Properties.Any(static property => property.IsExtensionData);
        Properties =
        [
            .. Type
                .Properties.Where(static property => !property.IsExtensionData)
                .Select(property => Describe(property, parameters, known)),
        ];
        for (int index = 0; index < Properties.Length; index++)
            _indexes.TryAdd(Properties[index].Info.Name, index);
        foreach (var derived in Type.PolymorphismOptions?.DerivedTypes ?? [])
            if (derived.TypeDiscriminator is { } discriminator)
                Derived[FormattableString.Invariant($"{discriminator}")] = Of(derived.DerivedType, Type.Options, known);
    }

    private ShapeProperty Describe(JsonPropertyInfo property, ParameterInfo[] parameters, Dictionary<Type, JsonShape> known)
    {
        string member = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
        var parameter = Array.Find(parameters, one => member.Equals(one.Name, StringComparison.OrdinalIgnoreCase));
        bool isRead = property.Set is not null || (parameter is not null && property.Get is not null);
        bool isNonNullable = isRead && property.Get is not null && IsNonNullable(property);
        bool omitsZero =
            property.ShouldSerialize is not null || Type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault;
        bool isExpected = isNonNullable && parameter?.HasDefaultValue != true && !(omitsZero && property.PropertyType.IsValueType);
        return new(property, Encoding.UTF8.GetBytes(property.Name), $"{Type.Type.Name}.{member}")
        {
            Shape = isRead && property.CustomConverter is null ? Of(property.PropertyType, Type.Options, known) : null,
            RefusesNull = isNonNullable && !property.PropertyType.IsValueType,
            IsExpected = isExpected,
            IsRequired = isExpected && parameter is not null && property.PropertyType.IsValueType,
        };
    }

    /// <summary>Returns the constructor to which the serializer passes stored properties.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Optional)]
    private ConstructorInfo? FindConstructor()
    {
        var all = Type.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return Type.CreateObject is not null
            ? null
            : Array.Find(all, static one => one.IsDefined(typeof(JsonConstructorAttribute))) ?? Array.Find(all, static one => one.IsPublic);
    }
}

/// <summary>Describes one property of a <see cref="JsonShape"/>.</summary>
internal sealed record ShapeProperty(JsonPropertyInfo Info, byte[] Utf8Name, string DisplayName)
{
    public JsonShape? Shape { get; init; }

    /// <summary>Gets whether this is a non-nullable reference.</summary>
    public bool RefusesNull { get; init; }

    /// <summary>Gets whether it is non-nullable, is always written, and is not an optional parameter.</summary>
    public bool IsExpected { get; init; }

    /// <summary>Gets whether this is an expected constructor parameter, which would be zero if it is not stored.</summary>
    public bool IsRequired { get; init; }
}
