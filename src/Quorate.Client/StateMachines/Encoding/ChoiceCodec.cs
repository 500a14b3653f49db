using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Converts a value that has one of several known types, as <c>{"$Type": value}</c>. The usual type has no such tag.</summary>
internal sealed class ChoiceCodec : Codec
{
    private readonly Codec? _usual;
    private readonly Dictionary<string, Codec> _byTag = [];
    private readonly Dictionary<Type, string> _tags = [];

    public ChoiceCodec(Type type, Codec? usual)
        : base(type) => (_usual, HasIdentity) = (usual, false);

    public override IEnumerable<CodecMember> Members =>
        [.. _byTag.Select(static one => new CodecMember(one.Key, one.Value)), .. _usual?.Members ?? []];

    public void Add(Codec choice)
    {
        string tag = _tags[choice.Type] = choice.Type.IsArray ? "$Array" : "$" + choice.Type.Name.Split('`')[0];
        if (!_byTag.TryAdd(tag, choice))
            throw new NotSupportedException($"{choice.Type} and {_byTag[tag].Type} have the same name. Rename one of them.");
    }

    public override void Write(GraphWriter graph, object value)
    {
        if (!_tags.TryGetValue(value.GetType(), out string? tag))
        {
            graph.Write(_usual ?? throw new NotSupportedException($"A {value.GetType()} cannot be stored as {Type}."), value);
            return;
        }
        graph.Json.WriteStartObject();
        graph.Json.WritePropertyName(tag);
        graph.Open(new(this, value, _byTag[tag]));
    }

    public override (Codec, object?)? WriteNext(Utf8JsonWriter json, ref Frame frame)
    {
        if (++frame.Index == 0)
            return ((Codec)frame.State!, frame.Value);
        json.WriteEndObject();
        return null;
    }

    public override object? Read(GraphReader graph, ref Utf8JsonReader json) =>
        TryReadTag(ref json) is { } tag
            ? graph.Open(new(this, null, _byTag.GetValueOrDefault(tag) ?? throw new JsonException($"The type {tag[1..]} is unknown.")))
            : graph.Read(_usual ?? throw new JsonException($"The stored value is not a {Type}."), ref json);

    public override Codec? ReadNext(GraphReader graph, ref Utf8JsonReader json, ref Frame frame)
    {
        json.Read();
        return ++frame.Index == 0 ? (Codec)frame.State! : null;
    }

    public override void Accept(GraphReader graph, ref Frame frame, object? part) => frame.Value = part;
}
