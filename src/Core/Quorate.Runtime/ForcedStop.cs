namespace Quorate.Runtime;

/// <summary>The reasons for which a member stops by itself.</summary>
internal enum StopReason : byte
{
    /// <summary>The journal, the identity file or imported data could not be stored (storage.md §2.5, §6.1).</summary>
    DiskFailed,

    /// <summary>The cluster uses larger requests than this member accepts (storage.md §6.7).</summary>
    RequestLimitTooLow,

    /// <summary>The data directory was an older copy, and has been abandoned (storage.md §6.5).</summary>
    OlderCopy,

    /// <summary>The data directory is an older copy in a keyed group, so operators must replace the member.</summary>
    OlderCopyWithKey,

    /// <summary>The instance no longer belongs to its cluster, and joins again under a new identity (joining.md §4.2).</summary>
    Removed,
}

/// <summary>Describes why a member cannot continue. Its host must dispose of it.</summary>
internal sealed record ForcedStop(StopReason Reason, string Message, DiskException? Cause = null)
{
    /// <summary>Gets a value indicating whether the member has set its data aside, so that it can start again as an empty one.</summary>
    public bool StartsEmpty => Reason is StopReason.OlderCopy or StopReason.Removed;

    public static ForcedStop Of(DiskException failure) => new(StopReason.DiskFailed, failure.Message, failure);

    /// <summary>Returns the exception that the public API reports, or <see langword="null"/> for a removal, which is not a failure.</summary>
    public DiskException? ToException() =>
        Reason switch
        {
            StopReason.Removed => null,
            StopReason.OlderCopy => new(DiskFailure.OlderCopy, Message),
            _ => Cause ?? new(DiskFailure.Broken, Message),
        };
}
