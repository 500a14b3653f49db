namespace Quorate.Client;

/// <summary>Creates the exception for a write that a member refused for lack of disk space or memory.</summary>
internal static class CapacityErrors
{
    /// <summary>Both causes share one answer code, which older clients understand. A reason about memory already says what to do.</summary>
    public static QuorateUnavailableException Of(string reason) =>
        new(reason.Contains("memory", StringComparison.Ordinal) ? reason : "The members' disks are full. Free disk space and try again.")
        {
            IsFull = true,
        };
}
