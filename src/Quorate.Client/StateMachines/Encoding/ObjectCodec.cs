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

    public override IEnumerable<(string, Codec?)> Members =>
        [
            .. _fields.Select(static one => (Encoding.UTF8.GetString(one.Name), one.Codec)),
            .. _constants.Values.Select(static name => (name, (Codec?)null)),
        ];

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
            _fields = [.. _fields, new(Encoding.UTF8.GetBytes(name), info, codecs.Get(info.FieldType, $"field \"{name}\" of {Type.Name}"))];
        }
        IsImmutable = _fields.All(field => field.Codec.IsImmutable && (field.Info.IsInitOnly || Type.IsValueType));
        IsValue = IsImmutable && Type.GetMethod("op_Equality", [Type, Type]) is not null;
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

    public override object Read(GraphReader graph, ref Utf8JsonReader json)
    {
        if (json.TokenType == JsonTokenType.String)
            return ConstantNamed(json.GetString());
        Expect(JsonTokenType.StartObject, json);
        object value = graph.Remember(json.BytesConsumed, _constructor?.Invoke(null) ?? RuntimeHelpers.GetUninitializedObject(Type));
        Span<bool> isStored = stackalloc bool[_fields.Length];
        isStored.Clear();
        string? dropped = null;
        while (json.Read() && json.TokenType != JsonTokenType.EndObject)
        {
            if (IndexOf(ref json) is >= 0 and var index)
            {
                _fields[index].Info.SetValue(value, graph.ReadNext(_fields[index].Codec, ref json));
                isStored[index] = true;
                continue;
            }
            dropped = json.GetString()!;
            if (json.Read() && !IsEmpty(json))
                throw NoField(dropped);
        }
        if (isStored.Contains(false))
            InitializeNewFields(value, isStored.ToArray(), dropped);
        return value;
    }

    /// <summary>A new field beside a dropped one may be that field under a new name, whose stored 0 must not become the initial value.</summary>
    private void InitializeNewFields(object value, bool[] isStored, string? dropped)
    {
        object initial = _constructor is null ? Construct(value, [.. _fields.Where((_, index) => isStored[index])]) : value;
        foreach (var field in _fields.Where((_, index) => !isStored[index]))
        {
            object? start = field.Info.GetValue(initial);
            if (dropped is not null && Read(field.Codec.Encode(start).Span) is var json && json.Read() && !IsEmpty(json))
                throw NoField(dropped, $" If \"{NameOf(field.Info)}\" is a new field, remove \"{dropped}\" in a later version.");
            field.Info.SetValue(value, start);
        }
    }

    /// <summary>Runs the initializers in a second object. Its constructor receives only stored values that it cannot change.</summary>
    private object Construct(object value, Field[] stored)
    {
        var constructor = Type.GetConstructors(Declared | BindingFlags.Instance)
            .Where(static one => !one.IsDefined(typeof(CompilerGeneratedAttribute)))
            .MinBy(static one => (one.GetParameters().Length, one.MetadataToken));
        try
        {
            return constructor?.Invoke([.. constructor.GetParameters().Select(ArgumentFor)]) ?? value;
        }
        catch (TargetInvocationException failure)
        {
            throw new JsonException($"Cannot initialize the new fields of {Type.Name}. Add a private parameterless constructor.", failure);
        }

        object? ArgumentFor(ParameterInfo parameter) =>
            Array.Find(stored, one => one.Info.FieldType == parameter.ParameterType && Ascii.EqualsIgnoreCase(one.Name, parameter.Name))
                is { Codec.IsImmutable: true } field
                ? field.Info.GetValue(value)
            : parameter.HasDefaultValue ? Type.Missing
            : null;
    }

    private JsonException NoField(string name, string advice = "") =>
        new($"{Type.Name} has no field \"{name}\". Mark a renamed field with [JsonPropertyName(\"{name}\")].{advice}");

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

    private int IndexOf(ref Utf8JsonReader json)
    {
        for (int index = 0; index < _fields.Length; index++)
            if (json.ValueTextEquals(_fields[index].Name))
                return index;
        return -1;
    }

    private sealed record Field(byte[] Name, FieldInfo Info, Codec Codec);
}
