using System.Globalization;
using Quorate.Http;

namespace Quorate.Cli.Operate;

/// <summary>Formats the output of <c>quorate status</c>.</summary>
internal static class StatusText
{
    private const string Unknown = "?";

    /// <summary>Returns the rows that describe the member and its cluster.</summary>
    public static IEnumerable<(string Name, string Value)> About(MemberStatus s, bool verbose)
    {
        yield return ("member", $"{Text(s.Id)}, {RoleOf(s)}, up {TimeSpan.FromSeconds(Math.Round(s.UptimeSeconds)):c}");
        if (IsStandaloneRing(s))
        {
            yield return ("ring", ProtocolDetails(s));
            yield return ("version", VersionOf(s, verbose));
            yield break;
        }
        if (s.Protocol == "caspaxos")
        {
            yield return (
                "registers",
                $"{Text(s.Nodes)} stored on this member, {Count(s.DataBytes, "byte")}; "
                    + $"{Count(s.Applied, "record")} written, storage {s.Storage}"
            );
            yield return ("group", $"membership changed {Count(s.Epoch, "time")}{(s.Change.Length > 0 ? "; " + s.Change : "")}");
            yield return ("cluster", VersionOf(s, verbose));
            yield break;
        }
        if (HasLeader(s))
            yield return (s.Protocol == "pbft" ? "primary" : "leader", LeaderOf(s));
        if (s.ClusterMayFail is { } mayFail)
            yield return ("redundancy", $"{MayFail(mayFail)}; {SafeToStop(s)}");
        yield return (
            "log",
            $"committed {Text(s.Commit)}, applied {Text(s.Applied)}, zxid {s.Zxid}, storage {s.Storage}" + DiskFullText(s) + DamageOf(s)
        );
        yield return (
            "clients",
            $"{Count(s.Connections, "connection")} to {s.ZooKeeper}, {Count(s.Watches, "watch", "watches")}; "
                + $"{Count(s.Sessions, "session")} in the cluster"
        );
        if (PreviousSecretText.Of(s.Members) is { } previous)
            yield return ("previous secret", previous);
        if (s.DefaultGroupBytes is { } inDefault)
            yield return ("data", DataOf(s, inDefault) + (s.Serving ? "" : " (may be incomplete while this member is not serving)"));
        yield return ("tree", $"{Count(s.Nodes, "znode")}, {Count(s.DataBytes, "byte")}");
        if (s.CertificateExpiry is { } expiry)
            yield return ("TLS", CertificateOf(s, expiry));
        if (s.Rollback is { } rollback)
            yield return ("rollback", rollback.Summary);
        yield return ("cluster", VersionOf(s, verbose));
        if (verbose)
            yield return (s.Protocol, ProtocolDetails(s));
    }

    /// <summary>Describes whether the member can be stopped now and, if not, why.</summary>
    public static string SafeToStop(MemberStatus s) =>
        s.SafeToStop switch
        {
            true => $"member {Text(s.Id)} is safe to stop",
            false => $"member {Text(s.Id)} is not safe to stop: {s.WhyNotSafeToStop}",
            null => $"member {Text(s.Id)} cannot tell whether it is safe to stop: it runs an older release, "
                + "a register group or a standalone ring",
        };

    private static string DataOf(MemberStatus s, long inDefault) =>
        s.Groups.Count == 0
            ? Bytes(inDefault)
            : (s.Groups.Any(g => g.DataBytes is null) ? "at least " : "")
                + $"{Bytes(inDefault + s.Groups.Sum(g => g.DataBytes ?? 0))}, {Bytes(inDefault)} of it in the default group";

    private static string CertificateOf(MemberStatus s, DateTimeOffset expiry)
    {
        var left = expiry - DateTimeOffset.Parse(s.Time, CultureInfo.InvariantCulture);
        string when =
            left < TimeSpan.Zero
                ? "has EXPIRED"
                : "expires in "
                    + (
                        left.TotalDays >= 2 ? $"{Text(left.Days)} days"
                        : left.TotalHours >= 2 ? $"{Text((long)left.TotalHours)} hours"
                        : $"{Text((long)left.TotalMinutes)} min"
                    );
        return string.Create(CultureInfo.InvariantCulture, $"a certificate {when} ({expiry.UtcDateTime:yyyy-MM-dd HH:mm} UTC)");
    }

    private static string LagOf(MemberView m) =>
        m.Lags != true ? ""
        : m.Behind > 0 ? $", {Text(m.Behind.Value)} behind"
        : ", behind";

    private static string MayFail(int members) =>
        members switch
        {
            < 0 => "not fully available",
            0 => "no member may fail",
            1 => "1 member may fail",
            _ => $"{Text(members)} members may fail",
        };

    public static string[] Columns(MemberStatus s) =>
        [
            "member",
            "peer address",
            .. HasLabels(s) ? s_labels : [],
            IsStandaloneRing(s) ? "on the ring" : "votes",
            "state",
            "applied",
            .. ReportsFreeSpace(s) ? s_freeSpace : [],
            "http",
        ];

    private static readonly string[] s_freeSpace = ["free space"];
    private static readonly string[] s_labels = ["labels"];

    private static bool HasLabels(MemberStatus s) => s.Members.Any(m => m.Labels.Length > 0);

    /// <summary>Returns whether free space is known. Register groups and standalone rings do not exchange it.</summary>
    private static bool ReportsFreeSpace(MemberStatus s) => s.Members.Any(m => m.FreeBytes is not null);

    public static string[] Row(MemberStatus s, MemberView m) =>
        [
            Text(m.Id)
                + (
                    m.Id != s.Leader || !HasLeader(s) ? ""
                    : s.Protocol == "pbft" ? " primary"
                    : " leader"
                ),
            m.Address.Length == 0 ? "none" : m.Address,
            .. HasLabels(s) ? new[] { m.Labels } : [],
            m.Voter ? "yes"
            : IsStandaloneRing(s) ? "no"
            : "learner",
            StateOf(s, m),
            m.Applied is { } applied ? Text(applied) + LagOf(m) : Unknown,
            .. ReportsFreeSpace(s) ? new[] { (m.FreeBytes is { } free ? Bytes(free) : Unknown) + (m.LowSpace ? ", FULL" : "") } : [],
            m.Http.Length == 0 ? "none" : m.Http,
        ];

    public static string[] GroupColumns { get; } = ["group", "state", "partitions", "held here", "led here", "data", "problems"];

    public static string[] Row(GroupStatus g) =>
        [
            g.Name,
            g.Condition + (g.Moving > 0 ? $", {Text(g.Moving)} moving" : ""),
            Text(g.Partitions),
            Text(g.Held),
            Text(g.Led),
            g.DataBytes is { } bytes ? Bytes(bytes) : Unknown,
            string.Join("; ", new[] { UnavailableText(g), g.Trouble }.Where(t => t.Length > 0)),
        ];

    private static string UnavailableText(GroupStatus g) =>
        g.Silent == 0 ? "" : $"{Text(g.Silent)} {(g.Silent == 1 ? "is" : "are")} unavailable on this member";

    /// <summary>Returns a hint that explains the question marks in the table, or null if there are none.</summary>
    public static string? Hint(MemberStatus s)
    {
        bool IsComplete(MemberView m) => !m.Linked || (m.Applied is not null && (m.FreeBytes is not null || !ReportsFreeSpace(s)));
        if (IsStandaloneRing(s) || s.Members.All(IsComplete))
            return null;
        return s.Members.FirstOrDefault(m => m.Id == s.Leader && m.Id != s.Id && m.Http.Length > 0) is { } leader
            ? $"?: not known to this member; ask the leader: {SuggestedCommand.Of($"quorate status --http {leader.Http}")}"
            : "?: not known to this member; ask the member itself: quorate status --http HOST:PORT";
    }

    private static string RoleOf(MemberStatus s) =>
        s.Role == "removed"
            ? "removed from the cluster: stop it, or add it again"
            : (IsStandaloneRing(s) ? $"standalone ring ({s.Protocol})" : s.Role) + (s.Serving ? ", serving" : ", not serving");

    private static string LeaderOf(MemberStatus s)
    {
        string who =
            s.Leader == 0 ? "none known"
            : s.Leader == s.Id ? "this member"
            : "member " + Text(s.Leader);
        return s.Protocol == "pbft" ? who : string.Create(CultureInfo.InvariantCulture, $"{who}, term {s.Term}");
    }

    private static string StateOf(MemberStatus s, MemberView m)
    {
        if (m.Linked)
            return "connected";
        string since = m.Since.Length > 0 ? " since " + ClusterSummary.FormatTime(m.Since, s.Time) : "";
        return "missing" + since + (m.Why.Length > 0 ? ": " + m.Why : "");
    }

    private static string DiskFullText(MemberStatus s)
    {
        string[] full = [.. s.Members.Where(m => m.LowSpace || (m.Id == s.Id && s.LowSpace)).Select(m => Text(m.Id))];
        string at = full.Length > 0 ? $" at member {string.Join(", ", full)}" : "";
        return s.WritesRefused ? $", DISK FULL: writes are rejected{at}"
            : full.Length > 0 ? $", DISK FULL{at}"
            : "";
    }

    private static string DamageOf(MemberStatus s) =>
        s.Damaged > 0 ? $", DAMAGED: {Count(s.Damaged, "entry", "entries")}, up to index {s.DamagedHighest}" : "";

    private static string VersionOf(MemberStatus s, bool verbose)
    {
        string cluster = IsStandaloneRing(s) ? "" : $"{s.Cluster}, protocol {s.Protocol}, ";
        string directory = verbose ? string.Create(CultureInfo.InvariantCulture, $", directory {s.Directory}, run {s.Run}") : "";
        return $"{cluster}version {s.Version}{directory}";
    }

    private static string ProtocolDetails(MemberStatus s) => string.Join(", ", s.Words.Select(w => w.Name + " " + w.Value));

    private static bool IsStandaloneRing(MemberStatus s) => s.Protocol.StartsWith("totem ", StringComparison.Ordinal);

    /// <summary>Returns whether the protocol has a leader to show. Totem's nominal leader only runs cluster-wide tasks.</summary>
    private static bool HasLeader(MemberStatus s) => s.Protocol is not ("totem" or "caspaxos") && !IsStandaloneRing(s);

    /// <summary>Formats a number with a noun in the singular or the plural.</summary>
    public static string Count(long number, string noun, string? plural = null) =>
        $"{Text(number)} {(number == 1 ? noun : plural ?? noun + "s")}";

    private static string Text(long number) => number.ToString("#,0", CultureInfo.InvariantCulture);

    private static string Bytes(long count)
    {
        string[] units = ["bytes", "kB", "MB", "GB", "TB", "PB"];
        double size = count;
        int unit = 0;
        for (; size >= 1000 && unit < units.Length - 1; unit++)
            size /= 1000;
        size = Math.Round(size, unit > 0 && size < 10 ? 1 : 0);
        return string.Create(CultureInfo.InvariantCulture, $"{size} {units[unit]}");
    }
}
