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

    public override IEnumerable<(string, Codec?)> Members => items.Members;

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
        foreach (var item in ItemsOf(value))
            graph.Write(items, item);
        graph.Json.WriteEndArray();
    }

    public override object Read(GraphReader graph, ref Utf8JsonReader json)
    {
        Expect(JsonTokenType.StartArray, json);
        long offset = json.BytesConsumed;
        if (Type.IsArray)
            return graph.Remember(offset, ReadItems(graph, ref json, []).ToArray());
        if (Type == typeof(ImmutableArray<T>))
            return ReadItems(graph, ref json, []).ToImmutableArray();
        if (Type == typeof(ImmutableList<T>))
            return graph.Remember(offset, ReadItems(graph, ref json, []).ToImmutableList());
        object collection = graph.Remember(offset, Create(ref json));
        var read = ReadItems(graph, ref json, collection as List<T> ?? []);
        if (read != collection)
            graph.Defer(() => read.ForEach(item => Add(collection, item)));
        return collection;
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

    private List<T> ReadItems(GraphReader graph, ref Utf8JsonReader json, List<T> into)
    {
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
            into.Add(graph.Read(items, ref json) is { } item ? (T)item : default!);
        return into;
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
