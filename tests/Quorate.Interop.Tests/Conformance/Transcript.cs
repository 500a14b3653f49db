namespace Quorate.Interop.Tests.Conformance;

/// <summary>The responses of one server in one row: a sequence of steps, each with a list of masked fields.</summary>
internal sealed class Transcript
{
    public List<Step> Steps { get; } = [];

    /// <summary>Gets the expectations of zookeeper.md §7 that did not hold.</summary>
    public List<string> Failures { get; } = [];

    public override string ToString() =>
        string.Join('\n', Steps.Select(s => s.Label + ": " + string.Join(' ', s.Fields.Select(f => f.Key + "=" + f.Value))));

    /// <summary>Describes each unexpected difference between the servers, and each expected difference that does not occur.</summary>
    public static List<string> Compare(string row, Transcript zookeeper, Transcript quorate)
    {
        var wrong = new List<string>();
        var table = ExpectedDifferences.Of(row);
        var seen = new HashSet<ExpectedDifference>();
        var (z, q) = (zookeeper.Flat(), quorate.Flat());
        foreach (var key in z.Keys.Union(q.Keys))
        {
            var (a, b) = (z.GetValueOrDefault(key, "absent"), q.GetValueOrDefault(key, "absent"));
            if (a == b)
                continue;
            var d = table.FirstOrDefault(t => t.Covers(key));
            if (d is { IsWide: true })
                seen.Add(d);
            else if (d is null)
                wrong.Add($"{key}: ZooKeeper 3.8.0 returns {a}, Quorate returns {b}");
            else if (d.ZooKeeper != a || d.Quorate != b)
                wrong.Add($"{key}: the table expects {d.ZooKeeper} and {d.Quorate}; ZooKeeper returns {a}, Quorate returns {b}");
            else
                seen.Add(d);
        }
        foreach (var d in table.Where(d => !seen.Contains(d)))
            wrong.Add($"{d.Field}: the table's difference ({d.Issue}) does not occur");
        var (zs, qs) = (string.Join(' ', zookeeper.Steps.Select(s => s.Label)), string.Join(' ', quorate.Steps.Select(s => s.Label)));
        if (zs != qs)
            wrong.Add("steps: ZooKeeper [" + zs + "], Quorate [" + qs + "]");
        return wrong;
    }

    private Dictionary<string, string> Flat()
    {
        var d = new Dictionary<string, string>();
        foreach (var s in Steps)
        foreach (var (k, v) in s.Fields)
            d[s.Label + "." + k] = v;
        return d;
    }
}

/// <summary>One response. A row chains its expectations to it.</summary>
internal sealed class Step(RowContext context, string label)
{
    public string Label { get; } = label;
    public List<KeyValuePair<string, string>> Fields { get; } = [];

    public string this[string field] => Fields.Where(f => f.Key == field).Select(f => f.Value).LastOrDefault("absent");

    public Step Add(string field, object? value)
    {
        Fields.Add(new(field, value is null ? "null" : Convert.ToString(value, System.Globalization.CultureInfo.InvariantCulture)!));
        return this;
    }

    /// <summary>Expects the value from zookeeper.md §7. On ZooKeeper 3.8.0, an expected difference replaces that value.</summary>
    public Step Has(string field, object expected)
    {
        var want = Convert.ToString(expected, System.Globalization.CultureInfo.InvariantCulture)!;
        var key = Label + "." + field;
        if (context.Target is ZooKeeperServer && ExpectedDifferences.Of(context.Row.Id).FirstOrDefault(d => d.Covers(key)) is { } d)
        {
            if (d.IsWide)
                return this;
            if (d.Quorate != want)
                context.Transcript.Failures.Add($"{key}: the row expects {want} from Quorate, the table has {d.Quorate}");
            want = d.ZooKeeper;
        }
        if (this[field] != want)
            context.Transcript.Failures.Add($"{key}: expected {want}, got {this[field]}");
        return this;
    }

    public Step Err(int err) => Has("err", err);

    public Step Closed() => Has("outcome", "closed");

    public Step Path(string path) => Has("path", path);

    public Step Version(int v) => Has("stat.version", v);

    /// <summary>Expects exactly these events before the reply, in this order. Each has the form "TYPE PATH".</summary>
    public Step Events(params string[] events) => Has("events", string.Join("; ", events));
}
