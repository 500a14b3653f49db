namespace Quorate.Transport.Tests.Sockets;

/// <summary>Marks a test that uses Linux system calls. Other systems report it as skipped.</summary>
public sealed class LinuxFactAttribute : FactAttribute
{
    public LinuxFactAttribute()
    {
        if (!OperatingSystem.IsLinux())
            Skip = "needs Linux";
    }
}
