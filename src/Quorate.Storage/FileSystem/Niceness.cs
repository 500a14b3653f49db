namespace Quorate.Storage.FileSystem;

/// <summary>For threads whose work can wait while a strand has some. The framework's own priorities do nothing on Linux.</summary>
internal static class Niceness
{
    /// <summary>The calling thread goes on when nobody else wants the processor, and gets a quarter of it when somebody does. Elsewhere than on Linux it stays as it is.</summary>
    public static void StepBack()
    {
        // Refused nowhere: everybody may give way.
        if (OperatingSystem.IsLinux()) _ = Libc.setpriority(0, 0, 5);
    }
}
