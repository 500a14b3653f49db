using System.Diagnostics.CodeAnalysis;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a multimap with one row per pair. The row's key holds both parts, so the values of a key form one range.</summary>
[Experimental("QUORATE001")]
internal sealed class ConnectedMultimap<TKey, TValue>(DataRows rows) : QuorateMultimap<TKey, TValue> where TKey : notnull
{
    private readonly KeyFormat<TKey> _keys = KeyFormats.Of<TKey>();
    private readonly ItemFormat<TValue> _values = new(rows);

    public override string Name => rows.Name;

    public override QuorateMultimap<TKey, TValue> FencedBy(Fence fence) => new ConnectedMultimap<TKey, TValue>(rows.FencedBy(fence));

    public override QuorateMultimap<TKey, TValue> WithReads(ReadConsistency consistency) =>
        new ConnectedMultimap<TKey, TValue>(rows.WithReads(consistency));

    public override Task DeleteAsync(CancellationToken cancellationToken = default) =>
        rows.RemoveAsync([], [], "delete", cancellationToken);

    public override async Task<bool> AddAsync(TKey key, TValue value, CancellationToken cancellationToken = default)
    {
        var range = RangeOf(key);
        var ofKey = rows.ForKey(range.First);
        var call = ofKey.Begin();
        call.Bytes.Bytes(range.First);
        _values.Write(value, call.Bytes);
        call.Change(new DataChange { Action = DataAction.Set, Condition = DataCondition.IsAbsent, Key = call.Bytes.Written });
        bool done = await ofKey.ChangeAsync(call, "add", cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return done;
    }

    public override async Task<bool> RemoveAsync(TKey key, TValue value, CancellationToken cancellationToken = default)
    {
        var range = RangeOf(key);
        byte[] pair = [.. range.First, .. _values.BytesOf(value)];
        return await _values.RemoveAsync(rows.ForKey(range.First), range, pair, cancellationToken).ConfigureAwait(false);
    }

    public override async Task<bool> RemoveAllAsync(TKey key, CancellationToken cancellationToken = default)
    {
        var range = RangeOf(key);
        return await rows.ForKey(range.First).RemoveAsync(range.First, range.End, "remove_all", cancellationToken)
            .ConfigureAwait(false) > 0;
    }

    public override async Task<IReadOnlyList<TValue>> GetAsync(TKey key, CancellationToken cancellationToken = default)
    {
        var range = RangeOf(key);
        int length = range.First.Length;
        var values = new List<Decoded<TValue>>();
        var read = RowPages.ReadAsync(
            rows.ForKey(range.First), range, withValues: false, "get", (whole, _, _) => _values.Read(whole[length..]), cancellationToken);
        await foreach (var value in read.ConfigureAwait(false)) values.Add(value);
        return DecodedList<TValue>.Of(values);
    }

    public override IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        RowPages.ReadAsync(rows, KeyRange.All, withValues: false, "read", Read, cancellationToken).ReadableFirst();

    private KeyRange RangeOf(TKey key)
    {
        var first = new ByteWriter();
        _keys.WriteFirst(key, first);
        return KeyRange.WithPrefix(first.Written);
    }

    private Decoded<KeyValuePair<TKey, TValue>> Read(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        try
        {
            var first = _keys.ReadFirst(key, out int length);
            var item = _values.Read(key[length..]);
            return item.Error is { } error ? Decoded<KeyValuePair<TKey, TValue>>.Failed(error) : new(new(first, item.Value));
        }
        catch (FormatException wrong)
        {
            return Decoded<KeyValuePair<TKey, TValue>>.Failed(rows.UnreadableKey(key, wrong));
        }
    }
}
