namespace Quorate.Transport.Tests.Sockets;

/// <summary>Skips a test on other systems than Linux. The test also needs the trait Platform=Linux, by which CI filters.</summary>
public sealed class LinuxFactAttribute : FactAttribute
{
    public LinuxFactAttribute()
    {
        if (!OperatingSystem.IsLinux())
            Skip = "needs Linux";
    }
}
