using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Quorate.Client.StateMachines;

/// <summary>Converts a collection to an array of its items, after its comparer if it has one.</summary>
/// <param name="acceptsViews">Whether any enumerable is written as this type. In a state, that would detach a view from its source.</param>
[RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
internal class CollectionCodec<T>(Type type, Codec items, bool acceptsViews) : Codec(type)
{
    private readonly Comparers? _comparers = type.GetProperty("Comparer") is { } property ? new(property) : null;

    public override IEnumerable<CodecMember> Members => items.Members;

    public override void Write(GraphWriter graph, object value)
    {
        bool isExact = value.GetType() == Type;
        if (!isExact && !acceptsViews && !IsCollectionExpression(value))
            throw new NotSupportedException($"A {value.GetType()} cannot be stored. Use a {Type}.");
        if (value is ImmutableArray<T> { IsDefault: true })
        {
            graph.Json.WriteNullValue();
            return;
        }
        graph.Json.WriteStartArray();
        graph.Remember(value);
        if (isExact && _comparers?.NameOf(value) is { } comparer)
        {
            graph.Json.WriteStartObject();
            graph.Json.WriteString("$", comparer);
            graph.Json.WriteEndObject();
        }
        graph.Open(new(this, value, ItemsOf(value).GetEnumerator()));
    }

    public override (Codec, object?)? WriteNext(Utf8JsonWriter json, ref Frame frame)
    {
        var rest = (IEnumerator<T>)frame.State!;
        if (rest.MoveNext())
            return (items, rest.Current);
        rest.Dispose();
        json.WriteEndArray();
        return null;
    }

    /// <summary>An array or an immutable collection is created after its items. Any other is created first, so that they can refer to it.</summary>
    public override object Read(GraphReader graph, ref Utf8JsonReader json)
    {
        Expect(JsonTokenType.StartArray, json);
        long offset = json.BytesConsumed;
        bool isFixed = Type.IsArray || Type == typeof(ImmutableArray<T>) || Type == typeof(ImmutableList<T>);
        object? collection = isFixed ? null : graph.Remember(offset, Create(ref json));
        return graph.Open(new(this, collection, collection as List<T> ?? [], offset));
    }

    public override Codec? ReadNext(GraphReader graph, ref Utf8JsonReader json, ref Frame frame)
    {
        if (json.Read() && json.TokenType != JsonTokenType.EndArray)
            return items;
        var read = (List<T>)frame.State!;
        if (frame.Value is null)
            frame.Value = graph.Remember(frame.Offset, Freeze(read));
        else if (frame.Value != read)
            FillLater(graph, frame.Value, read);
        return null;
    }

    public override void Accept(GraphReader graph, ref Frame frame, object? part)
    {
        if (part is null && CannotBeNull(typeof(T)))
            graph.ReportNull(graph.Place);
        ((List<T>)frame.State!).Add(part is null ? default! : (T)part);
    }

    protected virtual IEnumerable<T> ItemsOf(object collection) =>
        collection is Stack<T> stack ? stack.Reverse() : (IEnumerable<T>)collection;

    protected virtual void Add(object collection, T item)
    {
        if (collection is Queue<T> queue)
            queue.Enqueue(item);
        else if (collection is Stack<T> stack)
            stack.Push(item);
        else
            ((ICollection<T>)collection).Add(item);
    }

    private static bool IsCollectionExpression(object value) =>
        value is IList<T> && value.GetType().IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    private object Create(ref Utf8JsonReader json)
    {
        var ahead = json;
        if (_comparers is null || !ahead.Read() || TryReadTag(ref ahead) != "$" || !ahead.Read())
            return Activator.CreateInstance(Type)!;
        object collection = _comparers.CreateCollection(ahead.GetString()!);
        ahead.Read();
        json = ahead;
        return collection;
    }

    private object Freeze(List<T> read) =>
        Type.IsArray ? read.ToArray()
        : Type.IsValueType ? read.ToImmutableArray()
        : read.ToImmutableList();

    private void FillLater(GraphReader graph, object collection, List<T> read)
    {
        string place = graph.Place;
        graph.Defer(() =>
        {
            read.ForEach(item => Add(collection, item));
            if (collection is ISet<T> set && set.Count < read.Count)
                graph.Report(
                    $"loses stored items of {place} that are equal to others. Use a list, or remove those items with a command first."
                );
        });
    }
}

/// <summary>Converts a priority queue in the order of its heap, which keeps the order of equal priorities.</summary>
[RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
internal sealed class PriorityQueueCodec<T, TPriority>(Type type, Codec items) : CollectionCodec<(T, TPriority)>(type, items, false)
{
    protected override IEnumerable<(T, TPriority)> ItemsOf(object collection) => ((PriorityQueue<T, TPriority>)collection).UnorderedItems;

    protected override void Add(object collection, (T, TPriority) item) =>
        ((PriorityQueue<T, TPriority>)collection).Enqueue(item.Item1, item.Item2);
}
