using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using static System.Globalization.CultureInfo;
using static System.Text.Json.Serialization.Metadata.JsonMetadataServices;

namespace Quorate.Client.StateMachines;

/// <summary>Provides the codecs of values that refer to no other values.</summary>
internal static class ScalarCodecs
{
    private static readonly JsonSerializerOptions s_options = new();
    private static readonly Dictionary<Type, Codec> s_all = new Codec[]
    {
        new Converted<bool>(BooleanConverter),
        new Converted<byte>(ByteConverter),
        new Converted<sbyte>(SByteConverter),
        new Converted<short>(Int16Converter),
        new Converted<ushort>(UInt16Converter),
        new Converted<int>(Int32Converter),
        new Converted<uint>(UInt32Converter),
        new Converted<long>(Int64Converter),
        new Converted<ulong>(UInt64Converter),
        new Converted<Int128>(Int128Converter),
        new Converted<decimal>(DecimalConverter),
        new Converted<Guid>(GuidConverter),
        new Converted<DateTimeOffset>(DateTimeOffsetConverter),
        new Converted<DateOnly>(DateOnlyConverter),
        new Converted<TimeOnly>(TimeOnlyConverter),
        new Converted<TimeSpan>(TimeSpanConverter),
        new Converted<Uri?>(UriConverter),
        new Converted<Version?>(VersionConverter),
        new Text(typeof(JsonElement), static text => ParseJson(text)),
        new Text(typeof(string), static text => text),
        new Text(typeof(char), static text => char.Parse(text)),
        new Text(typeof(double), static text => double.Parse(text, NumberStyles.Float, InvariantCulture)),
        new Text(typeof(float), static text => float.Parse(text, NumberStyles.Float, InvariantCulture)),
        new Text(typeof(BigInteger), static text => BigInteger.Parse(text, InvariantCulture)),
        new Text(typeof(DateTime), static text => ParseTime(text)),
        new Bytes(),
    }.ToDictionary(static codec => codec.Type);

    public static Codec? Find(Type type) => type.IsEnum ? new Text(type, text => Enum.Parse(type, text)) : s_all.GetValueOrDefault(type);

    /// <summary>A local time is written without an offset, because the copies may be in different time zones.</summary>
    private static string Format(object value) =>
        value switch
        {
            DateTime { Kind: DateTimeKind.Local } time => Format(new DateTime(time.Ticks)) + "L",
            DateTime time => time.ToString("O", InvariantCulture),
            JsonElement json => json.GetRawText(),
            _ => Convert.ToString(value, InvariantCulture)!,
        };

    private static JsonElement ParseJson(string text)
    {
        using var document = JsonDocument.Parse(text, new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip });
        return document.RootElement.Clone();
    }

    private static DateTime ParseTime(string text) =>
        text is [.. var local, 'L']
            ? DateTime.SpecifyKind(ParseTime(local), DateTimeKind.Local)
            : DateTime.ParseExact(text, "O", InvariantCulture, DateTimeStyles.RoundtripKind);

    private abstract class Scalar : Codec
    {
        protected Scalar(Type type)
            : base(type) => (IsImmutable, HasIdentity) = (true, false);
    }

    private sealed class Converted<T>(JsonConverter<T> converter) : Scalar(typeof(T))
    {
        public override void Write(GraphWriter graph, object value) => converter.Write(graph.Json, (T)value, s_options);

        public override object? Read(GraphReader graph, ref Utf8JsonReader json) => converter.Read(ref json, Type, s_options);
    }

    /// <summary>A string with half of a surrogate pair is written as bytes, because JSON would replace that character.</summary>
    private sealed class Text(Type type, Func<string, object> parse) : Scalar(type)
    {
        public override IEnumerable<CodecMember> Members =>
            Type.IsEnum ? Enum.GetNames(Type).Select(static name => new CodecMember(name)) : [];

        public override void Write(GraphWriter graph, object value)
        {
            string text = value as string ?? Format(value);
            if (NeedsBytes(text))
                graph.Write(s_all[typeof(byte[])], MemoryMarshal.AsBytes(text.AsSpan()).ToArray());
            else
                graph.Json.WriteStringValue(text);
        }

        public override object Read(GraphReader graph, ref Utf8JsonReader json) =>
            parse(
                json.TokenType == JsonTokenType.StartArray
                    ? TextOf((byte[])graph.Read(s_all[typeof(byte[])], ref json)!)
                    : json.GetString()!
            );

        private static bool NeedsBytes(string text) =>
            text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') && text.EnumerateRunes().Contains(Rune.ReplacementChar);

        private string TextOf(byte[] bytes) =>
            bytes.Length % sizeof(char) == 0 && new string(MemoryMarshal.Cast<byte, char>(bytes)) is var text && NeedsBytes(text)
                ? text
                : throw new JsonException($"The stored value is not a {Type}.");
    }

    private sealed class Bytes() : Codec(typeof(byte[]))
    {
        public override void Write(GraphWriter graph, object value)
        {
            graph.Json.WriteStartArray();
            graph.Remember(value);
            graph.Json.WriteBase64StringValue((byte[])value);
            graph.Json.WriteEndArray();
        }

        public override object Read(GraphReader graph, ref Utf8JsonReader json)
        {
            Expect(JsonTokenType.StartArray, json);
            long offset = json.BytesConsumed;
            json.Read();
            byte[] bytes = json.GetBytesFromBase64();
            json.Read();
            Expect(JsonTokenType.EndArray, json);
            return graph.Remember(offset, bytes);
        }
    }
}
