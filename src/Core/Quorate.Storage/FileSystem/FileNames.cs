using System.Diagnostics;

namespace Quorate.Storage.FileSystem;

/// <summary>
/// Renames and deletes files. Windows refuses both while another program, such as a virus scanner or a member that reloads the file, has
/// it open. These methods wait for that program, for a limited time.
/// </summary>
internal static class FileNames
{
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int MacWouldBlock = 35;
    private const int PauseMillis = 10;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    public static void Move(string from, string to, bool overwrite) => Retry(() => File.Move(from, to, overwrite));

    public static void Delete(string path) => Retry(() => File.Delete(path));

    /// <summary>Determines whether a file could not be opened because it is in use. On Unix, the framework reports EWOULDBLOCK.</summary>
    public static bool IsInUse(Exception failure) =>
        failure.HResult
        == (
            OperatingSystem.IsWindows() ? SharingViolation
            : OperatingSystem.IsLinux() ? Libc.EAGAIN
            : MacWouldBlock
        );

    private static void Retry(Action change)
    {
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                change();
                return;
            }
            catch (Exception failure) when (MayPass(failure) && Stopwatch.GetElapsedTime(began) < s_timeout)
            {
                Thread.Sleep(PauseMillis);
            }
        }
    }

    /// <summary>Windows reports denied access if the file that a rename would replace is open.</summary>
    private static bool MayPass(Exception failure) =>
        OperatingSystem.IsWindows() && (failure is UnauthorizedAccessException || IsInUse(failure));
}
