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
    public const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private readonly ConstructorInfo? _constructor = type.GetConstructor(Declared | BindingFlags.Instance, []);

    /// <summary>The immutable instances in static fields, such as <c>Status.Open</c>, which code compares by reference.</summary>
    private readonly Dictionary<object, string> _constants = new(ReferenceEqualityComparer.Instance);
    private Field[] _fields = [];

    /// <summary>Gets the static fields whose objects are stored by name.</summary>
    public List<FieldInfo> ConstantFields { get; } = [];

    public IEnumerable<FieldInfo> Fields => _fields.Select(static one => one.Info);

    public override IEnumerable<CodecMember> Members =>
        [
            .. _fields.Select(static one => new CodecMember(Encoding.UTF8.GetString(one.Name), one.Codec, one.Info.FieldType)),
            .. _constants.Values.Select(static name => new CodecMember(name)),
        ];

    public static IEnumerable<Type> WithBaseTypes(Type type)
    {
        for (var next = type; next != typeof(object) && next != typeof(ValueType); next = next.BaseType!)
            yield return next;
    }

    /// <summary>Returns the property or parameter name for a field that the compiler has generated.</summary>
    public static string SourceNameOf(FieldInfo field) => field.Name is ['<', ..] ? field.Name[1..field.Name.LastIndexOf('>')] : field.Name;

    /// <summary>Returns the property that a field implements, or the field.</summary>
    public static MemberInfo MemberOf(FieldInfo field) =>
        (MemberInfo?)field.DeclaringType!.GetProperty(SourceNameOf(field), Declared | BindingFlags.Instance) ?? field;

    public void FindFields(Codecs codecs)
    {
        foreach (var sameName in FieldsWith(BindingFlags.Instance).GroupBy(NameOf).OrderBy(static g => g.Key, StringComparer.Ordinal))
        foreach (var info in sameName)
        {
            string name = sameName.Count() == 1 ? sameName.Key : $"{info.DeclaringType!.Name}.{info.Name}";
            string place = $"field \"{name}\" of {Type.Name}";
            _fields = [.. _fields, new(Encoding.UTF8.GetBytes(name), info, codecs.Get(info.FieldType, place), $"the {place}")];
        }
        IsImmutable = _fields.All(field => field.Codec.IsImmutable && (field.Info.IsInitOnly || Type.IsValueType));
        IsValue = IsImmutable && Type.GetMethod("op_Equality", [Type, Type]) is not null;
        if (!IsImmutable || Type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object))
            return;
        foreach (var info in FieldsWith(BindingFlags.Static))
            if (info.IsInitOnly && info.GetValue(null) is { } constant && constant.GetType() == Type)
            {
                _constants.TryAdd(constant, NameOf(info));
                ConstantFields.Add(info);
            }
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
        graph.Open(new(this, value));
    }

    public override (Codec, object?)? WriteNext(Utf8JsonWriter json, ref Frame frame)
    {
        if (++frame.Index == _fields.Length)
        {
            json.WriteEndObject();
            return null;
        }
        var field = _fields[frame.Index];
        json.WritePropertyName(field.Name);
        return (field.Codec, field.Info.GetValue(frame.Value));
    }

    public override object Read(GraphReader graph, ref Utf8JsonReader json)
    {
        if (json.TokenType == JsonTokenType.String)
            return ConstantNamed(json.GetString());
        Expect(JsonTokenType.StartObject, json);
        object value = _constructor?.Invoke(null) ?? RuntimeHelpers.GetUninitializedObject(Type);
        return graph.Open(new(this, graph.Remember(json.BytesConsumed, value)));
    }

    public override Codec? ReadNext(GraphReader graph, ref Utf8JsonReader json, ref Frame frame)
    {
        while (json.Read() && json.TokenType != JsonTokenType.EndObject)
        {
            int index = IndexOf(ref json);
            if (index < 0)
            {
                Drop(ref json, DifferenceOf(ref frame));
                continue;
            }
            if (index != frame.Index + 1 || frame.State is not null)
                DifferenceOf(ref frame).IsStored[index] = true;
            frame.Index = index;
            json.Read();
            return _fields[index].Codec;
        }
        if ((frame.Index + 1 < _fields.Length || frame.State is not null) && DifferenceOf(ref frame).IsStored.Contains(false))
            InitializeNewFields(graph, frame.Value!, DifferenceOf(ref frame));
        return null;
    }

    public override void Accept(GraphReader graph, ref Frame frame, object? part)
    {
        var field = _fields[frame.Index];
        if (part is null && CannotBeNull(field.Info.FieldType))
            graph.ReportNull(field.Place);
        field.Info.SetValue(frame.Value, part);
    }

    public override string PlaceOf(in Frame frame) => _fields[frame.Index].Place;

    private Difference DifferenceOf(ref Frame frame) => (Difference)(frame.State ??= new Difference(_fields.Length, frame.Index + 1));

    private void Drop(ref Utf8JsonReader json, Difference difference)
    {
        string name = difference.Dropped = json.GetString()!;
        if (json.Read() && IsEmpty(json))
        {
            if (json.TokenType != JsonTokenType.Null)
                difference.DroppedValues.Add(
                    (name, json.TokenType == JsonTokenType.String ? "\"0\""u8.ToArray() : json.ValueSpan.ToArray())
                );
            return;
        }
        if (json.TokenType != JsonTokenType.StartArray || !TrySkipEmptyCollection(ref json))
            throw NoField(name, "To remove a field, first set it to null, 0, false or an empty collection with a command.");
        difference.DroppedCollection = name;
    }

    private static bool TrySkipEmptyCollection(ref Utf8JsonReader json)
    {
        json.Read();
        if (TryReadTag(ref json) == "$") // the comparer: its name, the end of its object, and the next token
            for (int token = 0; token < 3; token++)
                json.Read();
        return json.TokenType == JsonTokenType.EndArray;
    }

    /// <summary>A new field beside a dropped one may be that field under a new name, whose stored 0 must not become the initial value.</summary>
    private void InitializeNewFields(GraphReader graph, object value, Difference difference)
    {
        Field[] stored = [.. _fields.Where((_, index) => difference.IsStored[index])];
        Field[] added = [.. _fields.Where((_, index) => !difference.IsStored[index])];
        object initial = _constructor is null ? Construct(value, stored) : value;
        foreach (var field in added)
        {
            object? start = field.Info.GetValue(initial);
            if (
                (
                    difference.DroppedCollection
                    ?? (difference.Dropped is not null && !IsEmptyValue(field, start) ? difference.Dropped : null)
                ) is
                { } dropped
            )
                throw NoField(dropped, $"If \"{NameOf(field.Info)}\" is a new field, remove \"{dropped}\" in a later version.");
            if (start is null && difference.DroppedValues.Find(one => CanHold(field, one.Json)) is { Name: { } renamed })
                graph.Report(
                    $"drops the stored field \"{renamed}\", and leaves {field.Place} null. If you have renamed it, mark it with "
                        + $"[JsonPropertyName(\"{renamed}\")]. Otherwise, remove it in a later version."
                );
            field.Info.SetValue(value, start);
        }
        if (graph.IsFirstWithNewFields(this))
            ReportDetachedFields(graph, added, stored, () => _constructor?.Invoke(null) ?? Construct(value, stored));
    }

    private static bool CanHold(Field field, byte[] json)
    {
        try
        {
            return field.Codec.Decode(json) is not null;
        }
        catch (JsonException)
        {
            return false; // the field has another type
        }
    }

    private static bool IsEmptyValue(Field field, object? value) =>
        Read(field.Codec.Encode(value).Span) is var json && json.Read() && IsEmpty(json);

    /// <summary>
    /// Reports each new field that the constructor connects to an object that is then discarded: the initial value of a stored field, or the
    /// second object of <see cref="Construct"/>. What two instances share does not come from the constructor.
    /// </summary>
    private void ReportDetachedFields(GraphReader graph, Field[] added, Field[] stored, Func<object> create)
    {
        object sample = create();
        var discarded = MutableObjects.ReachedFrom(stored.Select(one => one.Info.GetValue(sample)), owner: sample);
        discarded.ExceptWith(MutableObjects.ReachedFrom([create()], owner: null));
        _ = _constructor is null ? discarded.Add(sample) : discarded.Remove(sample);
        foreach (
            var field in added.Where(one => discarded.Overlaps(MutableObjects.ReachedFrom([one.Info.GetValue(sample)], owner: sample)))
        )
            graph.Report(
                $"cannot initialize {field.Place}, which is new: the constructor connects it to an object that the stored state replaces. "
                    + "Compute it in a property, or assign it in a command."
            );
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

    private JsonException NoField(string name, string advice) =>
        new($"{Type.Name} has no field \"{name}\". Mark a renamed field with [JsonPropertyName(\"{name}\")]. {advice}");

    /// <summary>Gives the field <c>_count</c>, the property <c>Count</c> and the parameter <c>count</c> the same name.</summary>
    private static string NameOf(FieldInfo field) =>
        MemberOf(field).GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
        ?? JsonNamingPolicy.CamelCase.ConvertName(SourceNameOf(field).TrimStart('_'));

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

    private sealed record Field(byte[] Name, FieldInfo Info, Codec Codec, string Place);

    /// <summary>Describes a stored object that does not have exactly this type's fields.</summary>
    private sealed class Difference(int fields, int leadingStored)
    {
        public bool[] IsStored { get; } = [.. Enumerable.Range(0, fields).Select(index => index < leadingStored)];

        public string? Dropped { get; set; }

        /// <summary>Gets the dropped fields that are 0 or false.</summary>
        public List<(string Name, byte[] Json)> DroppedValues { get; } = [];

        public string? DroppedCollection { get; set; }
    }
}
