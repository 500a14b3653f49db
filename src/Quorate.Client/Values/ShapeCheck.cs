using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Describes how a stored value differs from the type that reads it. Each text names the property and the remedy.</summary>
/// <param name="Missing">The first property that the type needs and the value lacks.</param>
/// <param name="Dropped">The first stored property that the type does not know, so that writing it back would drop it.</param>
internal readonly record struct ShapeDifference(string? Missing, string? Dropped);

/// <summary>Compares JSON that the serializer has accepted with a type's shape, in one pass. It allocates nothing if they match.</summary>
internal ref struct ShapeCheck
{
    private const string Rename = "If you have renamed a property, give it [JsonPropertyName] with the stored name.";
    private readonly ReadOnlySpan<byte> _bytes;
    private Utf8JsonReader _json;
    private string? _missing;
    private string? _dropped;

    private ShapeCheck(ReadOnlySpan<byte> bytes)
    {
        _bytes = bytes;
        _json = new(bytes, JsonValues.AnySyntax);
    }

    public static ShapeDifference Run(ReadOnlySpan<byte> bytes, JsonShape? shape)
    {
        if (shape is null)
            return default;
        var check = new ShapeCheck(bytes);
        check._json.Read();
        check.CheckValue(shape);
        return new(check._missing, check._dropped);
    }

    /// <summary>A getter may throw instead of returning null.</summary>
    private static bool IsNull(ShapeProperty property, object owner)
    {
        try
        {
            return property.Info.Get!(owner) is null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return true;
        }
    }

    private void CheckValue(JsonShape? shape)
    {
        if (shape?.Type.Kind == JsonTypeInfoKind.Object && _json.TokenType == JsonTokenType.StartObject)
            CheckObject(shape);
        else if (
            shape?.Items is not null
            && _json.TokenType == (shape.Type.Kind == JsonTypeInfoKind.Dictionary ? JsonTokenType.StartObject : JsonTokenType.StartArray)
        )
            CheckItems(shape.Items);
        else
            _json.Skip();
    }

    private void CheckItems(JsonShape items)
    {
        while (_json.Read() && _json.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
            if (_json.TokenType != JsonTokenType.PropertyName)
                CheckValue(items);
    }

    private void CheckObject(JsonShape declared)
    {
        int start = (int)_json.TokenStartIndex;
        string? discriminator = declared.Type.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        if ((discriminator is null ? declared : FindDerived(declared, discriminator)) is not { Type.Kind: JsonTypeInfoKind.Object } shape)
        {
            _json.Skip();
            return;
        }
        Span<JsonTokenType> stored = stackalloc JsonTokenType[shape.Properties.Length];
        stored.Clear();
        string? unknown = null;
        for (int index = -1; _json.Read() && _json.TokenType == JsonTokenType.PropertyName; )
        {
            index = shape.IndexOf(ref _json, expected: index + 1);
            string? name =
                index >= 0 || (discriminator is not null && _json.ValueTextEquals(discriminator)) ? null : JsonShape.TextOf(ref _json);
            _json.Read();
            if (index >= 0)
                stored[index] = _json.TokenType;
            else if (_json.TokenType != JsonTokenType.Null)
                unknown ??= name;
            CheckValue(index >= 0 ? shape.Properties[index].Shape : null);
        }
        if (unknown is not null && !shape.KeepsUnknown)
            _dropped ??=
                $"the stored property \"{unknown}\", which {shape.Type.Type.Name} does not have. {Rename} If a newer release has added it, "
                + "add it here too, or keep it with a [JsonExtensionData] property. To drop it, declare it with [JsonIgnore].";
        _missing ??= FindMissing(shape, stored, unknown, declared.Type, _bytes[start..(int)_json.BytesConsumed]);
    }

    private readonly JsonShape? FindDerived(JsonShape declared, string discriminator)
    {
        for (var ahead = _json; ahead.Read() && ahead.TokenType == JsonTokenType.PropertyName; ahead.Skip())
            if (ahead.ValueTextEquals(discriminator) && ahead.Read())
                return declared.Derived.GetValueOrDefault(JsonShape.TextOf(ref ahead), declared);
        return declared;
    }

    /// <summary>An initializer or a setter can replace a missing reference, so only the object shows whether it is null.</summary>
    private static string? FindMissing(
        JsonShape shape,
        scoped ReadOnlySpan<JsonTokenType> stored,
        string? unknown,
        JsonTypeInfo declared,
        ReadOnlySpan<byte> json
    )
    {
        object? read = null;
        bool hasKnown = false;
        for (int index = 0; index < stored.Length; index++)
        {
            var property = shape.Properties[index];
            bool isAbsent = stored[index] == JsonTokenType.None;
            hasKnown |= !isAbsent;
            if (isAbsent && property.IsExpected && unknown is not null)
                return $"has \"{unknown}\" but no value for {property.DisplayName}. {Rename} If you have removed \"{unknown}\", declare it with [JsonIgnore].";
            if (isAbsent && property.IsRequired)
                return $"has no value for the parameter {property.DisplayName}. If it is new, give it a default value.";
            if (
                property.RefusesNull
                && (isAbsent || stored[index] == JsonTokenType.Null)
                && IsNull(property, read ??= JsonSerializer.Deserialize(json, declared)!)
            )
                return $"gives null to the non-nullable {property.DisplayName}. Make it nullable, or give it a {(isAbsent ? "default " : "")}value.";
        }
        bool writesAll = shape is { KeepsUnknown: false, Type.Options.DefaultIgnoreCondition: JsonIgnoreCondition.Never };
        return unknown is not null && writesAll && !stored.IsEmpty && !hasKnown
            ? $"has none of the properties of {shape.Type.Type.Name}. Read it as the type that was written, or give each type its own primitive."
            : null;
    }
}
