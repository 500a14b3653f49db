namespace Quorate;

public sealed partial class QuorateOptions
{
    /// <summary>Gets or sets the directory to which this member writes scheduled backups of the whole cluster.</summary>
    /// <remarks>The default, an empty string, disables scheduled backups at this member.</remarks>
    public string BackupDirectory { get; set; } = "";

    /// <summary>Gets or sets the time between scheduled backups, in milliseconds. The default is one hour.</summary>
    public int BackupIntervalMs { get; set; } = 3_600_000;

    /// <summary>Gets or sets the number of scheduled backups that this member keeps. The default is 24.</summary>
    public int BackupRetention { get; set; } = 24;

    /// <summary>Gets or sets how long the cluster can be rolled back after its last member was upgraded.</summary>
    /// <remarks>
    /// The longest value of any member applies. <see cref="Timeout.InfiniteTimeSpan"/> holds the window open until
    /// <see cref="Shell.QuorateMember.FinishUpgradeAsync"/>. The default, <see langword="null"/>, takes the environment variable
    /// QUORATE_ROLLBACKWINDOW, and otherwise 24 hours.
    /// </remarks>
    public TimeSpan? RollbackWindow { get; set; }
}
