using System.Text.Json;
using Quorate.Migration.Files;
using Quorate.Runtime.Memory;

namespace Quorate.Cli.Import;

/// <summary>Holds the findings of a dry run, and formats them as text or JSON.</summary>
internal sealed class DryRunReport(string dataDir)
{
    private long? _estimatedMillis;

    public List<string> Problems { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>Gets or sets ZooKeeper's state, or null if it could not be read.</summary>
    public ZooKeeperImage? Image { get; set; }

    public long DiskBytes { get; set; }

    private int? ShortestTimeout => Image?.Sessions.Values.Min(static timeout => (int?)timeout);

    private int? SessionsAtRisk => _estimatedMillis is null ? null : Image?.Sessions.Values.Count(timeout => timeout <= _estimatedMillis);

    public void SetEstimate(long millis)
    {
        _estimatedMillis = millis;
        if (SessionsAtRisk is not > 0)
            return;
        Warnings.Add(
            $"Sessions whose timeout does not exceed the time of the import: {SessionsAtRisk}. Their clients may give them up, "
                + "with their locks and ephemeral nodes. Raise their timeouts, or delete unneeded nodes."
        );
    }

    public IEnumerable<string> Lines()
    {
        yield return $"  source    {dataDir}";
        if (Image is { } image)
        {
            yield return $"  position  epoch {image.Position.CurrentEpoch}, zxid 0x{image.Position.LastZxid:x}";
            yield return $"  digest    {(image.DigestVerified ? "verified" : "not verified")}";
            yield return $"  nodes     {image.NodeCount:#,0} ({Count(ZooKeeperNodeKind.Ephemeral):#,0} ephemeral, "
                + $"{Count(ZooKeeperNodeKind.Container):#,0} container, {Count(ZooKeeperNodeKind.Ttl):#,0} TTL)";
            yield return $"  data      {image.DataBytes:#,0} bytes; the member needs {MemoryLimits.Text(DiskBytes)} of disk space";
            yield return $"  sessions  {image.Sessions.Count:#,0}"
                + (ShortestTimeout is { } shortest ? $"; the shortest timeout is {Seconds(shortest)}" : "");
        }
        if (_estimatedMillis is { } millis)
        {
            yield return $"  time      about {Seconds(millis)}"
                + (
                    ShortestTimeout - millis is > 0 and long spare
                        ? $", which leaves {Seconds(spare)} to stop ZooKeeper and for clients to reconnect"
                        : ""
                );
        }
        yield return "";
        foreach (string warning in Warnings)
            yield return "warning: " + warning;
        foreach (string problem in Problems)
            yield return "problem: " + problem;
        yield return (Problems.Count == 0 ? "This server can be imported." : "Fix these problems first.") + " Nothing was changed.";
    }

    public void WriteJson(Utf8JsonWriter json)
    {
        json.WriteBoolean("canImport", Problems.Count == 0);
        json.WriteString("dataDir", dataDir);
        json.WriteString("zxid", Image is null ? null : $"0x{Image.Position.LastZxid:x}");
        json.WriteBoolean("digestVerified", Image?.DigestVerified ?? false);
        (string, long?)[] numbers =
        [
            ("epoch", Image?.Position.CurrentEpoch),
            ("nodes", Image?.NodeCount),
            ("ephemeralNodes", Count(ZooKeeperNodeKind.Ephemeral)),
            ("containerNodes", Count(ZooKeeperNodeKind.Container)),
            ("ttlNodes", Count(ZooKeeperNodeKind.Ttl)),
            ("dataBytes", Image?.DataBytes),
            ("diskBytes", Image is null ? null : DiskBytes),
            ("sessions", Image?.Sessions.Count),
            ("shortestSessionTimeoutMs", ShortestTimeout),
            ("estimatedMs", _estimatedMillis),
            ("sessionsAtRisk", SessionsAtRisk),
        ];
        foreach (var (name, number) in numbers)
        {
            if (number is { } known)
                json.WriteNumber(name, known);
            else
                json.WriteNull(name);
        }
        foreach (var (name, lines) in new[] { ("warnings", Warnings), ("problems", Problems) })
        {
            json.WriteStartArray(name);
            lines.ForEach(json.WriteStringValue);
            json.WriteEndArray();
        }
    }

    private static string Seconds(long millis) => $"{millis / 1000.0:0.0} s";

    private int? Count(ZooKeeperNodeKind kind) =>
        Image is { } image ? Enumerable.Range(0, image.NodeCount).Count(node => image[node].Kind == kind) : null;
}
