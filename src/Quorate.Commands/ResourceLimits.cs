using Quorate.Hosting;

namespace Quorate.Commands;

/// <summary>Recognizes the exceptions with which the runtime reports a limit of the process, whose own messages name no remedy.</summary>
internal static class ResourceLimits
{
    /// <summary>Returns the message for an exception that a limit has caused, or null for any other exception.</summary>
    public static string? Describe(Exception? failure) =>
        failure switch
        {
            null => null,
            OutOfMemoryException => HeapLimit.Exceeded,
            _ when IsFileTooLarge(failure) => "the file exceeds the size limit of the process (ulimit -f) or of the file system",
            _ => Describe(failure.InnerException),
        };

    /// <summary>Returns whether the exception is one that the framework throws for a failed file operation.</summary>
    public static bool IsFileFailure(Exception failure) => failure is IOException or UnauthorizedAccessException || IsFileTooLarge(failure);

    /// <summary>Recognizes EFBIG, which the framework reports as an invalid argument.</summary>
    public static bool IsFileTooLarge(Exception failure) =>
        failure is ArgumentOutOfRangeException && failure.Message.Contains("too large for the file system", StringComparison.Ordinal);
}
