using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Derives the serializer options under which values are stored from those that the application gave.</summary>
internal sealed class JsonContracts
{
    private const string OnlyWithReflection = "Trimming removes the call, unless the application turns reflection back on.";
    private readonly Lazy<JsonSerializerOptions> _withoutFields;
    private readonly Lazy<JsonSerializerOptions> _strict;

    public JsonContracts(JsonSerializerOptions given)
    {
        Plain = new JsonSerializerOptions(given);
        if (JsonSerializer.IsReflectionEnabledByDefault)
            AddReflection(Plain);
        else
            Plain.TypeInfoResolver = JsonTypeInfoResolver.Combine(Plain.TypeInfoResolver, PlainTypes.Default);
        Plain.MakeReadOnly();
        Complete = Derive(includesFields: true);
        _withoutFields = new(() => Derive(includesFields: false));
        _strict = new(() => Derive(includesFields: true, new WellFormedStrings(), new WellFormedChars()));
    }

    /// <summary>Gets the application's options, under which releases up to 0.1.1 stored values.</summary>
    public JsonSerializerOptions Plain { get; }

    /// <summary>Gets options that also cover public fields and members without a public setter, and report what they write.</summary>
    public JsonSerializerOptions Complete { get; }

    /// <summary>Gets the same without fields, for a type that has a field and a property of one name.</summary>
    public JsonSerializerOptions WithoutFields => _withoutFields.Value;

    /// <summary>Gets options that throw where the others replace half of a surrogate pair.</summary>
    public JsonSerializerOptions Strict => _strict.Value;

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = OnlyWithReflection)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = OnlyWithReflection)]
    private static void AddReflection(JsonSerializerOptions options) => options.TypeInfoResolver ??= new DefaultJsonTypeInfoResolver();

    private JsonSerializerOptions Derive(bool includesFields, params JsonConverter[] converters)
    {
        var options = new JsonSerializerOptions(Plain) { TypeInfoResolver = Plain.TypeInfoResolver!.WithAddedModifier(Extend) };
        options.IncludeFields |= includesFields;
        options.NumberHandling |= JsonNumberHandling.AllowNamedFloatingPointLiterals;
        foreach (var converter in converters)
            options.Converters.Add(converter);
        options.MakeReadOnly();
        return options;
    }

    private static void Extend(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object)
            return;
        bool isSettable = type.Properties.All(static property => property.Get is null || property.Set is not null);
        HiddenMembers.Restore(type);
        var shadowed = ShadowedMembers.Find(type);
        var own = type.OnSerializing;
        type.OnSerializing = value =>
        {
            own?.Invoke(value);
            ValueInspection.OnObject(type, value, isSettable, shadowed);
        };
    }

    private sealed class WellFormedChars : JsonConverter<char>
    {
        public override char Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()![0];

        public override void Write(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
            writer.WriteStringValue(WellFormedStrings.Checked(value.ToString()));
    }

    private sealed class WellFormedStrings : JsonConverter<string>
    {
        private static readonly UTF8Encoding s_strict = new(false, throwOnInvalidBytes: true);

        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(Checked(value));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WritePropertyName(Checked(value));

        public static byte[] Checked(string value)
        {
            try
            {
                return s_strict.GetBytes(value);
            }
            catch (EncoderFallbackException half)
            {
                throw new NotSupportedException(
                    $"A string has half of a surrogate pair at index {half.Index}, which JSON cannot store. Do not split surrogate pairs."
                );
            }
        }
    }
}

/// <summary>The types that need no resolver of the application's when it is trimmed or compiled ahead of time.</summary>
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(double))]
[JsonSerializable(typeof(decimal))]
[JsonSerializable(typeof(Guid))]
[JsonSerializable(typeof(DateOnly))]
[JsonSerializable(typeof(DateTime))]
[JsonSerializable(typeof(DateTimeOffset))]
[JsonSerializable(typeof(TimeSpan))]
internal sealed partial class PlainTypes : JsonSerializerContext;
