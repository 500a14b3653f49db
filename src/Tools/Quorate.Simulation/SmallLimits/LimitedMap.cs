using System.Buffers.Binary;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.SmallLimits;

/// <summary>
/// A map that only one caller writes, and a model of its keys. No key is used twice.
/// <code>
/// RefusedHasNoEffect      A listing has no key whose write was refused, or that was deleted.
/// PagesAreComplete        The pages of a listing have every acknowledged key once, in order, and keep to the page size.
/// DeletesContinue         No delete is refused for lack of memory or disk space.
/// </code>
/// </summary>
internal sealed class LimitedMap(ScriptedCaller caller, int partition, DrawnLimits limits)
{
    public static readonly byte[] Name = "limits"u8.ToArray();

    private readonly SortedSet<long> _acknowledged = [];
    private readonly HashSet<long> _unknown = []; // such a write may still happen at any time
    private long _nextKey;

    /// <summary>Creates changes that set new keys.</summary>
    public MapChange[] NewRows(int count, int valueBytes) =>
        [.. Enumerable.Range(0, count).Select(_ => new MapChange(DataAction.Set, MapChange.KeyOf(++_nextKey), new byte[valueBytes]))];

    /// <summary>Records the result of the request that decided whether the rows are written.</summary>
    public void Record(MapChange[] rows, CallResult result)
    {
        var keys = rows.Select(static row => BinaryPrimitives.ReadInt64BigEndian(row.Key));
        if (result.IsDone)
            _acknowledged.UnionWith(keys);
        else if (result.Code is null)
            _unknown.UnionWith(keys);
    }

    /// <summary>Sends requests at once, each of which writes new rows, and adds their results to a list.</summary>
    public IEnumerable<Step> Write(int requests, int rowsEach, int valueBytes, List<CallResult> results)
    {
        var batches = Enumerable.Range(0, requests).Select(_ => NewRows(rowsEach, valueBytes)).ToList();
        var sent = batches.ConvertAll(rows => caller.Change(partition, Name, rows));
        yield return ScriptedCaller.All(sent);
        for (int i = 0; i < requests; i++)
            Record(batches[i], sent[i]);
        results.AddRange(sent);
    }

    /// <summary>Lists all keys page by page, and compares them with the model.</summary>
    public IEnumerable<Step> Check()
    {
        List<long> listed = [];
        for (bool hasMore = true; hasMore; )
        {
            var page = caller.Read(partition, Name, DataOperation.Read, w =>
            {
                w.Sized(MapChange.KeyOf(listed.Count == 0 ? 0 : listed[^1] + 1));
                w.Sized([]);
                w.Bool(false); // backwards
                w.Bool(false); // values
                w.Int32(int.MaxValue);
            });
            yield return page.IsOver;
            if (page.IsDone)
                hasMore = ReadPage(page.Rest, listed);
            else if (page.Code is not (null or AnswerCode.Locked))
                throw new BreachException("AnswersFit", $"a page is answered {page}");
        }
        if (listed.Find(key => !_acknowledged.Contains(key) && !_unknown.Contains(key)) is > 0 and var extra)
            throw new BreachException("RefusedHasNoEffect", $"key {extra} is listed, although it was refused or deleted");
        if (!listed.Where(_acknowledged.Contains).SequenceEqual(_acknowledged))
            throw new BreachException("PagesAreComplete", $"listed {string.Join(' ', listed)}, wrote {string.Join(' ', _acknowledged)}");
    }

    /// <summary>Deletes all keys, with as many requests as the row budget requires.</summary>
    public IEnumerable<Step> Clear()
    {
        var all = new MapChange(DataAction.RemoveRange, [], MapChange.KeyOf(_nextKey + 1)); // a late one must not delete newer keys
        while (true)
        {
            var result = caller.Change(partition, Name, all);
            yield return result.IsOver;
            if (result.Code is not (null or AnswerCode.Done or AnswerCode.Locked))
                throw new BreachException("DeletesContinue", $"deleting a range is answered {result}");
            if (result.IsDone && new ByteReader(result.Rest).Int64() == 0)
                break;
        }
        _acknowledged.Clear();
    }

    private bool ReadPage(byte[] page, List<long> keys)
    {
        var r = new ByteReader(page);
        int count = r.Int32();
        for (int i = 0; i < count; i++)
        {
            keys.Add(BinaryPrimitives.ReadInt64BigEndian(r.Sized()));
            r.Int64();
            r.Sized();
        }
        bool hasMore = r.Bool();
        if (count > 1 && page.Length > limits.Space.PageBytes)
            throw new BreachException("PagesAreComplete", $"a page of {count} rows has {page.Length} bytes");
        if (hasMore && page.Length > limits.Space.PageBytes / 2)
            limits.Reach(LimitKinds.PageBytes);
        return hasMore;
    }
}
