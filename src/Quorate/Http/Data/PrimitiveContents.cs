using System.Buffers.Binary;
using System.Buffers.Text;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>
/// Lists a page of the entries of a primitive that is not a map, for <see cref="EntryApi"/>. The partitions of a group that is partitioned
/// by key are read one after the other, so a position is the index of a partition, followed by its cursor.
/// </summary>
internal sealed class PrimitiveContents(HttpContext context, ConnectedClient client, DataRows rows)
{
    private readonly int _limit = MapApi.LimitOf(context.Request.Query["limit"].ToString());
    private readonly PartialReads? _partial = PartialReads.Of(context);
    private readonly List<EntryDetailsJson> _entries = [];
    private int _bytesRead;

    public static bool Supports(PrimitiveKind kind) =>
        ExportEntry.Kinds.Contains(kind) && kind is not (PrimitiveKind.Queue or PrimitiveKind.WorkQueue);

    public async Task SendAsync()
    {
        string from = context.Request.Query["from"].ToString();
        byte[] position =
            from.Length == 0 ? new byte[sizeof(int)]
            : Base64Url.IsValid(from, out int length) && length >= sizeof(int) ? Base64Url.DecodeFromChars(from)
            : throw JsonPage.InvalidPosition();
        int index = BinaryPrimitives.ReadInt32LittleEndian(position);
        if (index < 0)
            throw JsonPage.InvalidPosition();
        byte[]? next = await (
            rows.Kind == PrimitiveKind.List ? ReadListAsync(index) : ReadRowsAsync(index, position[sizeof(int)..])
        ).ConfigureAwait(false);
        var page = new EntryPageJson(null, null, _bytesRead, _entries, next is null ? null : Base64Url.EncodeToString(next));
        await Reply.JsonAsync(context, page with { Unavailable = _partial?.Unavailable }).ConfigureAwait(false);
    }

    /// <summary>Describes a value by its first bytes. The only value of a primitive is included whole, unless it is too large.</summary>
    public static EntryDetailsJson WithValue(EntryDetailsJson entry, ReadOnlySpan<byte> value, bool isOnly = false) =>
        entry with
        {
            Size = value.Length,
            Preview = EntryDetailsJson.PreviewOf(value),
            Base64 = isOnly && value.Length <= MapApi.MaxBodyBytes ? value.ToArray() : null,
        };

    public static byte[] TextOf(long number) => Encoding.UTF8.GetBytes(JsonLine.VersionOf(number));

    private static byte[] PositionOf(int index, byte[] cursor) => [.. BitConverter.GetBytes(index), .. cursor];

    /// <summary>In a list, the position is the index of an item.</summary>
    private async Task<byte[]?> ReadListAsync(int first)
    {
        var list = new ConnectedList<byte[]>(rows);
        long count = await list.CountAsync().ConfigureAwait(false);
        while (first + _entries.Count < count && _entries.Count < _limit && _bytesRead < MapApi.PageBytes)
        {
            int index = first + _entries.Count;
            if (await list.GetRangeAsync(index, 1).ConfigureAwait(false) is not [var item])
                return null;
            _bytesRead += item.Length;
            _entries.Add(WithValue(new(JsonLine.VersionOf(index), "integer"), item));
        }
        return first + _entries.Count < count ? PositionOf(first + _entries.Count, []) : null;
    }

    private async Task<byte[]?> ReadRowsAsync(int index, byte[] cursor)
    {
        var parts = await rows.SplitAsync(CancellationToken.None).ConfigureAwait(false);
        var tryRead = await PartialReads.ForPartsAsync<byte[]>(_partial, client, parts).ConfigureAwait(false);
        var time = Stopwatch.StartNew();
        while (index < parts.Length)
        {
            if (_entries.Count >= _limit || _bytesRead >= MapApi.PageBytes || time.ElapsedMilliseconds >= PartialReads.TimeoutMillis)
                return PositionOf(index, cursor);
            cursor = await tryRead(index, token => ReadPageAsync(parts[index], cursor, token)).ConfigureAwait(false) ?? [];
            index += cursor.Length == 0 ? 1 : 0;
        }
        return null;
    }

    /// <summary>Adds the entries of one response, and returns its cursor.</summary>
    private async Task<byte[]> ReadPageAsync(DataRows part, byte[] cursor, CancellationToken cancellationToken)
    {
        var (family, entries, next) = await ExportCalls
            .ReadAsync(part, cursor, _limit - _entries.Count, cancellationToken)
            .ConfigureAwait(false);
        _bytesRead += entries.Sum(static entry => entry.Bytes);
        _entries.AddRange(entries.Select(entry => Describe(entry, family)).OfType<EntryDetailsJson>());
        return next;
    }

    /// <summary>Returns null for the row with the last position of a log.</summary>
    private EntryDetailsJson? Describe(ExportEntry entry, KeyFamily family)
    {
        EntryDetailsJson none = new("", "string");
        var keys = rows.Kind == PrimitiveKind.Tree ? PathKeys.Instance : TextKeys.Of(family.IsKnown ? family : KeyFamily.String);
        byte[] number = TextOf(new ByteReader(entry.Value).Int64());
        return rows.Kind switch
        {
            PrimitiveKind.Variable => WithValue(none, entry.Value, isOnly: true),
            PrimitiveKind.Counter or PrimitiveKind.IdGenerator or PrimitiveKind.Countdown => WithValue(none, number),
            PrimitiveKind.CounterMap => WithValue(EntryApi.DescribeKey(rows, keys, entry.Key), number),
            PrimitiveKind.Set => WithItem(none, entry.Key),
            PrimitiveKind.Multimap => DescribePair(entry.Key),
            PrimitiveKind.Log when entry is { Key.Length: 1 + sizeof(long), Value.Length: >= sizeof(long) } => WithValue(
                new(JsonLine.VersionOf(BinaryPrimitives.ReadInt64BigEndian(entry.Key.AsSpan(1))), "integer"),
                entry.Value.AsSpan(sizeof(long))
            ),
            PrimitiveKind.Log => null,
            _ => WithValue(EntryApi.DescribeKey(rows, keys, entry.Key), entry.Value),
        };
    }

    /// <summary>Describes an item of a set or a multimap. These record no type, so an item is shown as an integer if it encodes one.</summary>
    public static EntryDetailsJson WithItem(EntryDetailsJson entry, ReadOnlySpan<byte> item) =>
        WithValue(entry, TryReadFirst<long>(item, out long number, out int length) && length == item.Length ? TextOf(number) : item);

    /// <summary>Splits a multimap's row into key and item. If the key is neither an integer nor a string, the whole row is shown.</summary>
    private static EntryDetailsJson DescribePair(ReadOnlySpan<byte> pair) =>
        TryReadFirst<long>(pair, out long number, out int length) ? WithItem(new(JsonLine.VersionOf(number), "integer"), pair[length..])
        : TryReadFirst<string>(pair, out string? text, out length) ? WithItem(new(text, "string"), pair[length..])
        : WithValue(new("", "bytes"), pair);

    /// <summary>An integer begins with a byte from 0x78 to 0x88. Those below 0x80 are also letters, and are left to strings.</summary>
    private static bool TryReadFirst<T>(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out T? key, out int length)
        where T : notnull
    {
        (key, length) = (default, 0);
        if (typeof(T) == typeof(long) && bytes is not [>= 0x80 and <= 0x88, ..])
            return false;
        try
        {
            key = KeyFormats.Of<T>().ReadFirst(bytes, out length);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
