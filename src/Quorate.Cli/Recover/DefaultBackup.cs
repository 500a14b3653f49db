namespace Quorate.Cli.Recover;

/// <summary>The backup that <c>--use backup</c> restores if no file is named, or the reason why the operator must name one.</summary>
/// <param name="Holder">An instance that can read the file, or null if there is no such backup.</param>
internal readonly record struct DefaultBackup(SurveyedInstance? Holder, string Path, string Doubt)
{
    public static DefaultBackup Of(InstanceSurvey survey)
    {
        ulong[] saved = [.. survey.Backups.Select(static backup => backup.File.ClusterId).Where(static id => id != 0).Distinct()];
        if (saved is [])
            return None("no instance has a readable backup in its backupDirectory. Name a file on this machine with --backup FILE");
        if (FindLostCluster(survey, saved) is not { } cluster)
            return None("the backups may belong to another cluster than the lost one. Choose one with --backup FILE");
        var (file, holder) = Array.Find(survey.Backups, backup => backup.File.ClusterId == cluster);
        return survey.Dates.FindRival(file) is { } rival
            ? None($"{rival.Path} may be newer than {file.Path}, if a wrong clock has dated one. Choose one with --backup FILE")
            : new(holder, file.Path, "");
    }

    /// <summary>The newest file may belong to a retired or an unrelated cluster, so the command does not guess.</summary>
    private static ulong? FindLostCluster(InstanceSurvey survey, ulong[] saved) =>
        survey.Clusters is [var lost] && saved.Contains(lost.Cluster) ? lost.Cluster
        : saved is [var only] && !Array.Exists(survey.Clusters, known => known.HasLog && known.Cluster != only) ? only
        : null;

    private static DefaultBackup None(string doubt) => new(null, "", doubt);
}
