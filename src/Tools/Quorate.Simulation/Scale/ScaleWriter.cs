using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Scale;

/// <summary>
/// A client that visits its partitions in turn. Each visit opens a session, reads every key that was acknowledged in that partition, and
/// adds a key. The write requires that the key is absent, so it fails if a retry is applied twice.
/// </summary>
internal sealed class ScaleWriter
{
    private static readonly byte[] s_map = "ledger"u8.ToArray();
    private readonly ScriptedCaller _caller;
    private readonly SortedDictionary<int, List<long>> _acknowledged = [];
    private readonly Queue<int> _urgent = new(),
        _rotation = new();
    private readonly long _pauseMicros;

    /// <param name="pauseMicros">The pause between two visits.</param>
    public ScaleWriter(ScriptedCaller caller, long pauseMicros = 250_000)
    {
        (_caller, _pauseMicros) = (caller, pauseMicros);
        _caller.Run(Script());
    }

    /// <summary>Gets the number of reads and writes that were answered and checked.</summary>
    public long Operations { get; private set; }

    public long LastSent { get; private set; }

    public long LastAcknowledged { get; private set; }

    /// <summary>Gets whether each partition had a complete visit after <see cref="Add"/> or <see cref="Audit"/>.</summary>
    public bool IsCurrent => _urgent.Count == 0;

    public void Add(int partition)
    {
        _acknowledged.Add(partition, []);
        _urgent.Enqueue(partition);
        _rotation.Enqueue(partition);
    }

    /// <summary>Visits all partitions without pauses.</summary>
    public void Audit()
    {
        foreach (int partition in _acknowledged.Keys)
            _urgent.Enqueue(partition);
    }

    private IEnumerable<Step> Script()
    {
        while (true)
        {
            if (IsCurrent)
                yield return _caller.Pause(_pauseMicros);
            bool isUrgent = _urgent.TryPeek(out int partition);
            if (!isUrgent && !_rotation.TryDequeue(out partition))
                continue;
            if (!isUrgent)
                _rotation.Enqueue(partition);
            int before = _acknowledged[partition].Count;
            foreach (var step in Visit(partition).Concat(_caller.Leave(partition)))
                yield return step;
            if (isUrgent && _acknowledged[partition].Count > before)
                _urgent.Dequeue();
        }
    }

    private IEnumerable<Step> Visit(int partition)
    {
        var keys = _acknowledged[partition];
        var reads = keys.ConvertAll(key => _caller.Read(partition, s_map, DataOperation.Get, w => w.Sized(MapChange.KeyOf(key))));
        yield return ScriptedCaller.All(reads);
        foreach (var (key, read) in keys.Zip(reads))
        {
            if (read.Code is null)
                yield break;
            if (!read.IsDone || !read.Rest.AsSpan().EndsWith(MapChange.KeyOf(key)))
                throw new BreachException("NothingIsLost", $"partition {partition} acknowledged key {key}, and now answers {read}");
            Operations++;
        }
        byte[] next = MapChange.KeyOf(++LastSent);
        var write = _caller.Change(partition, s_map, new MapChange(DataAction.Set, next, next, DataCondition.IsAbsent));
        yield return write.IsOver;
        if (write.Code is null)
            yield break;
        if (!write.IsDone)
            throw new BreachException("AppliedOnce", $"partition {partition} answers {write} for the new key {LastSent}");
        keys.Add(LastAcknowledged = LastSent);
        Operations++;
    }
}
