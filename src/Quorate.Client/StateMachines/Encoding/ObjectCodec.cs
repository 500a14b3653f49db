using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Client.StateMachines;

/// <summary>Converts all fields of a class or struct, in the order of their names.</summary>
[RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
internal sealed class ObjectCodec(Type type) : Codec(type)
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private readonly ConstructorInfo? _constructor = type.GetConstructor(Declared | BindingFlags.Instance, []);

    /// <summary>The immutable instances in static fields, such as <c>Status.Open</c>, which code compares by reference.</summary>
    private readonly Dictionary<object, string> _constants = new(ReferenceEqualityComparer.Instance);
    private Field[] _fields = [];

    public static IEnumerable<Type> WithBaseTypes(Type type)
    {
        for (var next = type; next != typeof(object) && next != typeof(ValueType); next = next.BaseType!)
            yield return next;
    }

    public void FindFields(Codecs codecs)
    {
        foreach (var sameName in FieldsWith(BindingFlags.Instance).GroupBy(NameOf).OrderBy(static g => g.Key, StringComparer.Ordinal))
        foreach (var info in sameName)
        {
            string name = sameName.Count() == 1 ? sameName.Key : $"{info.DeclaringType!.Name}.{info.Name}";
            codecs.Names.Add(name);
            _fields = [.. _fields, new(Encoding.UTF8.GetBytes(name), info, codecs.Get(info.FieldType, $"field \"{name}\" of {Type.Name}"))];
        }
        IsImmutable = _fields.All(field => field.Codec.IsImmutable && (field.Info.IsInitOnly || Type.IsValueType));
        if (!IsImmutable || Type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object))
            return;
        foreach (var info in FieldsWith(BindingFlags.Static))
            if (info.IsInitOnly && info.GetValue(null) is { } constant && constant.GetType() == Type)
                _constants.TryAdd(constant, NameOf(info));
    }

    public override void Write(GraphWriter graph, object value)
    {
        if (value.GetType() != Type)
            throw new NotSupportedException($"A {value.GetType()} is declared as {Type}. Declare it as its own type.");
        if (_constants.TryGetValue(value, out string? constant))
        {
            graph.Json.WriteStringValue(constant);
            return;
        }
        graph.Json.WriteStartObject();
        graph.Remember(value);
        foreach (var field in _fields)
        {
            graph.Json.WritePropertyName(field.Name);
            graph.Write(field.Codec, field.Info.GetValue(value));
        }
        graph.Json.WriteEndObject();
    }

    /// <summary>A field that is not stored keeps the value of the parameterless constructor, if there is one.</summary>
    public override object Read(GraphReader graph, ref Utf8JsonReader json)
    {
        if (json.TokenType == JsonTokenType.String)
            return ConstantNamed(json.GetString());
        Expect(JsonTokenType.StartObject, json);
        object value = graph.Remember(json.BytesConsumed, _constructor?.Invoke(null) ?? RuntimeHelpers.GetUninitializedObject(Type));
        while (json.Read() && json.TokenType != JsonTokenType.EndObject)
        {
            if (Find(ref json) is { } field)
                field.Info.SetValue(value, graph.ReadNext(field.Codec, ref json));
            else if (json.GetString() is var name && json.Read() && !IsEmpty(json))
                throw new JsonException($"{Type.Name} has no field \"{name}\". Mark a renamed field with [JsonPropertyName(\"{name}\")].");
        }
        return value;
    }

    /// <summary>Gives the field <c>_count</c>, the property <c>Count</c> and the parameter <c>count</c> the same name.</summary>
    private static string NameOf(FieldInfo field)
    {
        string name = field.Name is ['<', ..] ? field.Name[1..field.Name.LastIndexOf('>')] : field.Name;
        var member = (MemberInfo?)field.DeclaringType!.GetProperty(name, Declared | BindingFlags.Instance) ?? field;
        return member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.CamelCase.ConvertName(name.TrimStart('_'));
    }

    private IEnumerable<FieldInfo> FieldsWith(BindingFlags flag) => WithBaseTypes(Type).SelectMany(one => one.GetFields(Declared | flag));

    private object ConstantNamed(string? name) =>
        _constants.FirstOrDefault(constant => constant.Value == name).Key ?? throw new JsonException($"The stored value is not a {Type}.");

    private Field? Find(ref Utf8JsonReader json)
    {
        foreach (var field in _fields)
            if (json.ValueTextEquals(field.Name))
                return field;
        return null;
    }

    private sealed record Field(byte[] Name, FieldInfo Info, Codec Codec);
}
