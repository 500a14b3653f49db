using Quorate.Client;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests which backup <c>quorate recover --join</c> chooses if a wrong clock has dated one (joining.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class MisdatedBackupTests : RunningInstances
{
    [Theory]
    [InlineData(365, 9, @"dated .* in the future[\s\S]* created from .*right\.qbak")]
    [InlineData(365, 10, @"right\.qbak may be newer than .*wrong\.qbak")]
    [InlineData(365, 11, @"created from .*wrong\.qbak")]
    [InlineData(-365, 11, @"wrong\.qbak may be newer than .*right\.qbak")]
    public async Task A_wrong_date_does_not_select_an_older_backup(int days, long position, string expected)
    {
        string backups = Directory.CreateDirectory(_cluster.PathOf("backups")).FullName;
        await WriteStartAsync(Path.Join(backups, "right.qbak"), 0, 10);
        await WriteStartAsync(Path.Join(backups, "wrong.qbak"), days, position);
        Start(0, o => o.BackupDirectory = backups);

        var result = Recover(["--use", "backup", .. position < 10 ? Array.Empty<string>() : ["--accept-later-backup"]]);

        Assert.Matches(expected, result.Output + result.Error);
    }

    /// <summary>Writes the records from which the command chooses.</summary>
    private static async Task WriteStartAsync(string path, int days, long position)
    {
        await using var file = File.Create(path);
        var writer = new BackupWriter(file);
        await writer.WriteHeaderAsync(
            new(5, "raft", DateTimeOffset.UtcNow.AddDays(days), RulesLevel.Latest) { ClusterName = "shop" },
            default
        );
        await writer.BeginPartitionAsync(0, new(position, 1, 0), default);
    }
}
