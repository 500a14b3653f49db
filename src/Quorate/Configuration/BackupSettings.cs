using Quorate.Runtime;
using static Quorate.QuorateOptions;

namespace Quorate;

/// <summary>Validates the settings of scheduled backups.</summary>
internal static class BackupSettings
{
    public static string? Check(QuorateOptions options)
    {
        if (options.BackupIntervalMs < 1_000)
            return InvalidValue("backupIntervalMs", options.BackupIntervalMs, "at least 1000 milliseconds, such as 6h");
        if (options.BackupRetention < 1)
            return InvalidValue("backupRetention", options.BackupRetention, "1 or more");
        return options.BackupDirectory.Length > 0 && (options.IsRingAlone || !GroupProtocol.Names.Contains(options.Protocol))
            ? InvalidValue("backupDirectory", options.BackupDirectory, "empty, because only members with a client port support backups")
            : null;
    }
}
