using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Recognizes a stored object of an unrelated type. A type that has only gained or lost some properties is related.</summary>
internal sealed class JsonShape
{
    private readonly string[] _names;
    private readonly byte[] _usualStart;
    private readonly JsonSerializerOptions _options;

    private JsonShape(JsonTypeInfo type)
    {
        _names = [.. type.Properties.Select(static property => property.Name)];
        _usualStart = Encoding.UTF8.GetBytes($"{{\"{_names[0]}\"");
        _options = type.Options;
    }

    /// <summary>Returns null for a type whose values need not have any of its properties.</summary>
    public static JsonShape? Of(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, Properties.Count: > 0, PolymorphismOptions: null }
        && type.Options is { DefaultIgnoreCondition: JsonIgnoreCondition.Never }
        && !type.Properties.Any(static property => property.IsExtensionData)
            ? new(type)
            : null;

    /// <summary>Determines whether valid JSON is an object with properties, of which the type has none.</summary>
    public bool IsUnrelated(ReadOnlySpan<byte> json)
    {
        if (json.StartsWith(_usualStart))
            return false;
        var reader = new Utf8JsonReader(
            json,
            new()
            {
                AllowTrailingCommas = true,
                CommentHandling = JsonCommentHandling.Skip,
                MaxDepth = _options.MaxDepth,
            }
        );
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            return false;
        bool hasProperties = false;
        for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
        {
            if (MayBeKnown(ref reader))
                return false;
            hasProperties = true;
        }
        return hasProperties;
    }

    /// <summary>Names that are escaped or not ASCII are not compared, because decoding one could fail a read that has succeeded.</summary>
    private bool MayBeKnown(ref Utf8JsonReader reader)
    {
        var stored = reader.ValueSpan;
        foreach (string name in _names)
            if (_options.PropertyNameCaseInsensitive ? Ascii.EqualsIgnoreCase(stored, name) : Ascii.Equals(stored, name))
                return true;
        return reader.ValueIsEscaped || !Ascii.IsValid(stored);
    }
}
