using System.Diagnostics;

namespace Quorate.Testing;

/// <summary>Finds the line of the application that has made the current call.</summary>
internal static class CallSite
{
    private static readonly AsyncLocal<string?> s_noted = new();

    private static readonly string?[] s_libraries =
    [
        "Quorate",
        "Quorate.AspNetCore",
        "Quorate.Client",
        "Quorate.DistributedLock",
        "Quorate.Jobs",
        "Quorate.Orleans",
        "Quorate.ServiceDiscovery",
        "Quorate.SignalR",
    ];

    /// <summary>Remembers the caller for the rest of the current asynchronous method.</summary>
    public static void Note() => s_noted.Value = Find();

    /// <returns>The file and line, or null if there are no symbols.</returns>
    public static string? Find()
    {
        foreach (var frame in new StackTrace(fNeedFileInfo: true).GetFrames())
        {
            var type = frame.GetMethod()?.DeclaringType;
            if (type == typeof(ExecutionContext))
                break; // the frames below a continuation have only completed its task
            if (frame.GetFileName() is { } file && !s_libraries.Contains(type?.Assembly.GetName().Name))
                return FormattableString.Invariant($"{file}:line {frame.GetFileLineNumber()}");
        }
        return s_noted.Value;
    }
}
