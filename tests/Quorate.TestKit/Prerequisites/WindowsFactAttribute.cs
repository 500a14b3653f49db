namespace Quorate.TestKit;

/// <summary>Skips a test on other systems than Windows. The test also needs the trait Platform=Windows, by which ./test filters.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class WindowsFactAttribute : FactAttribute
{
    public WindowsFactAttribute()
    {
        if (!OperatingSystem.IsWindows())
            Skip = "needs Windows or Wine";
    }
}
