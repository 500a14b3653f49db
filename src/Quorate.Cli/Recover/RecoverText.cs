using System.Globalization;
using System.Text;
using Quorate.Primitives;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;

namespace Quorate.Cli.Recover;

/// <summary>Formats the findings, consequences and next steps that <c>quorate recover</c> prints.</summary>
internal static class RecoverText
{
    public const string LogPositions =
        "Logs issue the positions of lost records again. Reset numeric positions that consumers store outside the cluster.";

    public const string OtherSurvivors =
        "  - If other members have survived, they may hold newer writes. To keep those, add --also DIR for each of them.";

    public static string Found(Survivor survivor)
    {
        var text = new StringBuilder();
        var state = (PartitionStateMachine)survivor.Sessions.Machine;
        string members = string.Join(", ", survivor.Configuration.Members.Select(static m => m.Id.Value));
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"Member {survivor.Self.Value} in {PrintableText.Line(survivor.Storage.DataDirectory)}"
        );
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"  cluster     0x{survivor.ClusterId:x}, protocol {survivor.Protocol}, members " + $"{members}"
        );
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"  data        {state.Tree.NodeCount:#,0} znodes, {state.Store.Count:#,0} other rows, "
                + $"{survivor.SessionCount:#,0} sessions, up to position {survivor.Position:#,0}"
        );
        text.AppendLine("  last write  " + Time(survivor.LastWriteMillis));
        text.Append("  damage      " + (survivor.Damage.Count == 0 ? "none" : string.Join("\n              ", survivor.Damage)));
        return text.ToString();
    }

    public static string Time(long millis) =>
        millis == 0
            ? "none"
            : DateTimeOffset.FromUnixTimeMilliseconds(millis).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    public static string Consequences(Survivor survivor, long above) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""

            This copy has no record of writes or lock grants after position {survivor.Position:#,0}.
            A new cluster will be created from this data:
              - {Voters(survivor)}
              - Never start a member on the old data alongside the new cluster: that member would keep running the old cluster.
              - All sessions end, and no client is accepted until the longest session timeout has passed
                (maxSessionTimeout: 40 s unless you changed it). Until then, clients of the old cluster may still use their locks.
              - {LogPositions}
              - {Tokens(above)}
              - The old data is kept, in case you need to undo the recovery.
            """
        );

    private static string Voters(Survivor survivor)
    {
        string first = survivor.IsOnlyVoter
            ? $"Member {survivor.Self.Value} is the only voter. "
                + "Unless this directory is a restored copy, start the member without a recovery."
            : $"Member {survivor.Self.Value} is initially the only voter.";
        return Others(survivor) is { Length: > 0 } others
            ? $"{first}\n    The others ({others}) rejoin automatically when they are started with EMPTY data directories."
            : first;
    }

    public static string Tokens(long above) =>
        above > 0
            ? $"Fencing tokens, versions and generated ids continue above {above}, in every group."
            : """
                Fencing tokens, versions and generated ids continue far above those in this copy. If any of the following happened
                    after this copy was taken, that margin is NOT enough, and you must pass the highest value in use with --above TOKEN:
                      * the cluster was recovered or restored, or `recover --group` was run with --above;
                      * a group was deleted with --force;
                      * the same group was emptied, deleted, or recovered with --group more than 50 times (multi-paxos: 3 times);
                      * a leader changed more than 50,000 times (multi-paxos: 500 times).
                """;

    /// <summary>Returns what a recovery of partitions means for the backups that were taken before it.</summary>
    public static string AfterPartitions(long above) =>
        above > 0
            ? "Take a new backup: restoring an older one now requires --above."
            : "Take a new backup: after more than 50 such recoveries of a group (multi-paxos: 3), restoring an older one requires --above.";

    private static string StartOthers(Survivor survivor) =>
        Others(survivor) is { Length: > 0 } others
            ? $"\nStart the others ({others}) with empty data directories. "
                + "Do so even if those members have run since they were lost. Move their old directories away, because they may have newer writes."
            : "";

    private static string StartMembers(Survivor survivor, bool joins) =>
        joins
            ? "Start this instance with its usual settings." + StartOthers(survivor)
            : $"Start member {survivor.Self.Value} as usual:\n    {Serve(survivor)} --zookeeper HOST:PORT --http HOST:PORT"
                + StartOthers(survivor);

    /// <param name="joins">Whether the member is one of identical instances, which are started without an id.</param>
    public static string Done(Survivor survivor, NewCluster cluster, bool joins) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""

            Cluster 0x{cluster.ClusterId:x} was created. {StartMembers(survivor, joins)}
            To undo this, stop the member and restore the old data. If the new cluster has served, its writes are then lost, and you must recover
            that data again with --above TOKEN before you start the member, because the old cluster would issue lower tokens:
                {SuggestedCommand.Of($"mv {cluster.Former} {Path.Join(Path.GetDirectoryName(cluster.Former), "identity")}")}
            When you no longer need the old data, remove {PrintableText.Line(
                cluster.Former
            )}. The member deletes the remaining old files at its next start.
            """
        );

    private static string Serve(Survivor survivor)
    {
        string? protocol = survivor.Protocol == BootstrapRecord.Raft ? null : survivor.Protocol;
        string? storage = survivor.Storage.Level == StorageLevel.Disk ? null : "mapped";
        string data = survivor.Storage.DataDirectory;
        return SuggestedCommand.Of($"quorate serve --id {survivor.Self.Value} --data {data} --protocol {protocol} --storage {storage}");
    }

    private static string Others(Survivor survivor) =>
        string.Join(
            ", ",
            survivor.Configuration.Members.Where(m => m.Id != survivor.Self).Select(m => m.Id.Value.ToString(CultureInfo.InvariantCulture))
        );
}
