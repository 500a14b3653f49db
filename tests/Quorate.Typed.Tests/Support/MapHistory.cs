using System.Text;
using Quorate.Client.Core;
using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Support;

/// <summary>Records every change of the map M as one member applies it.</summary>
internal sealed class MapHistory : IRowWatcher
{
    private readonly IRowWatcher _next;
    private readonly List<(long Version, string Key, string? Value)> _changes = [];

    public MapHistory(TypedMember member)
    {
        _next = member.Machine.Store.Watcher!;
        member.Machine.Store.Watcher = this;
    }

    public long LastVersion => _changes.Count > 0 ? _changes[^1].Version : 0;

    public void Changed(in RowChange change)
    {
        _next.Changed(change);
        if (change.Kind != PrimitiveKind.Map || !change.Name.SequenceEqual("M"u8))
            return;
        _changes.Add((change.Version, Encoding.UTF8.GetString(change.Key), change.Exists ? Encoding.UTF8.GetString(change.Value) : null));
    }

    /// <summary>Formats the rows between two keys at a version.</summary>
    public string At(long version, string from, string to)
    {
        var rows = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (changed, key, value) in _changes)
        {
            if (changed > version)
                break;
            if (value is null)
                rows.Remove(key);
            else
                rows[key] = value;
        }
        return Format(rows.Where(r => string.CompareOrdinal(r.Key, from) >= 0 && (to.Length == 0 || string.CompareOrdinal(r.Key, to) < 0)));
    }

    public static string Format(IEnumerable<KeyValuePair<string, string>> rows) => string.Join(' ', rows.Select(r => $"{r.Key}={r.Value}"));
}

/// <summary>Follows a range of the map M, and records what it receives.</summary>
internal sealed class RecordingFollow(string from, string to)
    : Follow(PrimitiveKind.Map, "M"u8.ToArray(), Encoding.UTF8.GetBytes(from), Encoding.UTF8.GetBytes(to))
{
    private readonly SortedDictionary<string, string> _rows = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _versions = [];
    private long _last;

    public (string From, string To) Range { get; } = (from, to);

    /// <summary>Gets each consistent state, with its version.</summary>
    public List<(long Version, string Rows)> ConsistentStates { get; } = [];

    /// <summary>Gets descriptions of the changes that were duplicated or out of order, and of any failure.</summary>
    public List<string> Errors { get; } = [];
    public int Changes { get; private set; }

    protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool isThere, ReadOnlySpan<byte> value)
    {
        string name = Encoding.UTF8.GetString(key);
        Changes++;
        if (_versions.GetValueOrDefault(name) >= version)
            Errors.Add($"{name} at {version} after {_versions[name]}");
        if (HasBegun && version < _last)
            Errors.Add($"{name} at {version} after another at {_last}");
        if (!isThere && !_rows.ContainsKey(name))
            Errors.Add($"{name} was removed at {version}, but did not exist");
        _versions[name] = _last = version;
        if (isThere)
            _rows[name] = Encoding.UTF8.GetString(value);
        else
            _rows.Remove(name);
    }

    protected internal override void OnConsistent(long version)
    {
        _last = version;
        ConsistentStates.Add((version, MapHistory.Format(_rows)));
    }

    protected internal override void OnRefused(string reason) => Errors.Add("refused: " + reason);

    protected internal override void OnUnavailable(string reason) => Errors.Add("unavailable: " + reason);
}
