using Quorate.Recovery;
using Quorate.Runtime.Joining;

namespace Quorate.Cli.Recover;

/// <summary>Formats what <c>quorate recover --join</c> has found, and what it is about to do.</summary>
internal static class SurveyText
{
    private const int MaxBackups = 10;

    private static long NowMillis => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public static IEnumerable<string> Found(InstanceSurvey survey)
    {
        foreach (string line in survey.Clusters.SelectMany(cluster => Describe(survey, cluster)))
            yield return line;
        foreach (var empty in survey.Instances.Where(static i => i.Card.Member is null))
            yield return $"empty instance  {empty.Address}";
        foreach (
            string address in survey.Unreachable.Except(survey.Clusters.SelectMany(survey.SilentVotersOf).Select(static v => v.Address))
        )
            yield return $"silent address  {survey.Describe(address)}";
        foreach (var (file, holder) in survey.Backups.Take(MaxBackups))
            yield return $"backup          {file.Path} at {holder.Address}: {Age(file.Time.ToUnixTimeMilliseconds())}, {ClusterText.Size(file.Bytes)}, "
                + (file.ClusterId == 0 ? "unreadable" : ClusterText.NameOf(file.ClusterId));
        if (survey.Backups.Length > MaxBackups)
            yield return $"                and {survey.Backups.Length - MaxBackups} older backups";
        foreach (var instance in survey.Instances)
        foreach (string warning in instance.Reply.Warnings ?? [])
            yield return $"warning         {instance.Address}: {warning}";
    }

    public static string Choices(InstanceSurvey survey, IEnumerable<string> silent)
    {
        string gone = silent.Any() ? $" --gone {string.Join(',', silent)}" : "";
        string copies = survey.Copies.Length > 0 ? $"\n    --use copies{gone}" : "";
        return "Nothing was changed. If the silent instances can return with their data, start them instead of recovering. Otherwise, "
            + $"repeat this command with one of:{copies}\n    --use backup{(survey.Backups.Length > 0 ? "" : " --backup FILE")}{gone}\n    --use empty{gone}";
    }

    public static string Floor(long above) =>
        $"Fencing tokens, versions and generated ids will continue far above {above}, and above those in the chosen data. The command "
        + "cannot know of tokens from a cluster, a recovery or a forced group deletion that no running instance has seen. "
        + "If another system stores a higher token, pass it with --above.";

    public static string Consequences(RecoveryOrder order, string backup)
    {
        string data = order.Source switch
        {
            RecoverySource.Copies =>
                "from the newest copy of each partition. Writes that only the lost members had are lost, as are gossip and memory groups",
            RecoverySource.Backup => $"from {backup}. All later writes are lost",
            _ => "WITHOUT ANY DATA",
        };
        return $"""
            A new cluster will be created {data}.
              - The command cannot know whether the silent instances still serve clients that it cannot reach.
              - Clients are refused until old locks have timed out: for maxSessionTimeout (40 s by default), or --max-lease if longer.
              - {RecoverText.LogPositions}
              - Running members set their old data aside, and all instances join the new cluster.
            """;
    }

    private static IEnumerable<string> Describe(InstanceSurvey survey, ClusterSighting cluster)
    {
        string quorum =
            survey.HasQuorum(cluster) ? "a quorum answers"
            : survey.HasRootQuorum(cluster) ? "a group has no quorum"
            : "no quorum";
        yield return $"{ClusterText.Describe(cluster, NowMillis)}: {quorum}";
        foreach (var (address, card, reply) in survey.MembersOf(cluster))
            yield return $"  copy          member {card.Member!.Id.Value} at {address}: "
                + (reply.Copy is { } copy ? $"position {copy.Position}, last write {Age(copy.LastWriteMillis)}" : "no data yet")
                + (card.Member.IsServing ? ", serving" : "");
        foreach (var voter in survey.SilentVotersOf(cluster))
            yield return $"  silent voter  member {voter.Id.Value} at {survey.Describe(voter.Address)}";
    }

    private static string Age(long millis) =>
        millis == 0 ? "unknown"
        : BackupDates.IsInFuture(millis) ? $"dated {ClusterText.Duration(millis - NowMillis)} in the future"
        : $"{ClusterText.Duration(NowMillis - millis)} ago";
}
