using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Quorate.Client;

/// <summary>A key or value that was read, or the reason why it could not be. The reason is thrown only when the value is used.</summary>
internal readonly record struct Decoded<T>
{
    private readonly T _value;

    public Decoded(T value) => _value = value;

    private Decoded(T value, Exception error)
    {
        _value = value;
        Error = error;
    }

    public Exception? Error { get; }

    public T Value
    {
        get
        {
            if (Error is not null)
                ExceptionDispatchInfo.Throw(Error);
            return _value;
        }
    }

    public static Decoded<T> Failed(Exception error) => new(default!, error);

    public bool TryGet([MaybeNullWhen(false)] out T value)
    {
        value = _value;
        return Error is null;
    }

    public override string ToString() => Error is null ? _value?.ToString() ?? "" : "(unreadable)";
}

/// <summary>A list whose indexer throws for an unreadable item. Enumerating it returns all other items first, and then throws.</summary>
internal sealed class DecodedList<T>(List<Decoded<T>> items) : IReadOnlyList<T>
{
    public int Count => items.Count;

    public T this[int index] => items[index].Value;

    /// <summary>Returns an ordinary list if all items are readable.</summary>
    public static IReadOnlyList<T> Of(List<Decoded<T>> items) =>
        items.TrueForAll(static item => item.Error is null) ? items.ConvertAll(static item => item.Value) : new DecodedList<T>(items);

    public IEnumerator<T> GetEnumerator() =>
        items.OrderBy(static item => item.Error is not null).Select(static item => item.Value).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>Extension methods for streams of decoded items.</summary>
internal static class DecodedStreams
{
    /// <summary>Returns the readable items of a listing, and then throws the error of the first unreadable one.</summary>
    public static IAsyncEnumerable<T> ReadableFirst<T>(this IAsyncEnumerable<Decoded<T>> items) => ReadAsync(items);

    private static async IAsyncEnumerable<T> ReadAsync<T>(
        IAsyncEnumerable<Decoded<T>> items,
        [EnumeratorCancellation] CancellationToken token = default
    )
    {
        Exception? first = null;
        await foreach (var item in items.WithCancellation(token).ConfigureAwait(false))
            if (item.TryGet(out var value))
                yield return value;
            else
                first ??= item.Error;
        if (first is not null)
            ExceptionDispatchInfo.Throw(first);
    }
}
