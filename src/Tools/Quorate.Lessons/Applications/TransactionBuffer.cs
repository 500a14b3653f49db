using Quorate.Simulation.Served;

namespace Quorate.Lessons.Applications;

/// <summary>
/// Collects the reads and writes of one attempt of a transaction. It stands in for <c>ConnectedTransaction</c>, which needs the client's
/// threads, and sends the same conditions and changes. Only the member decides whether they commit.
/// </summary>
internal sealed class TransactionBuffer(int attempt)
{
    private readonly SortedDictionary<string, MapEntry> _reads = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _writes = new(StringComparer.Ordinal);

    public int Attempt => attempt;

    /// <summary>Gets whether the commit needs the member. A single read shows one moment, so it needs no validation.</summary>
    public bool NeedsMember => _writes.Count > 0 || _reads.Count > 1;

    public IEnumerable<string> Reads => _reads.Values.Select(static read => $"{read.Key}={read.Value}");
    public IEnumerable<string> Writes => _writes.Select(static write => $"{write.Key}={write.Value}");

    /// <summary>Gets the contents of the commit: a condition for each read, and then the writes.</summary>
    public MapChange[] Changes => [.. _reads.Values.Select(LessonMap.Check), .. _writes.Select(static w => LessonMap.Set(w.Key, w.Value))];

    /// <summary>Returns the value that this attempt has written or read, or null if it must ask the member.</summary>
    public string? Find(string key) => _writes.GetValueOrDefault(key) ?? _reads.GetValueOrDefault(key)?.Value;

    public void AddRead(MapEntry entry) => _reads.Add(entry.Key, entry);

    public void Set(string key, string value) => _writes[key] = value;
}
