using System.Text.RegularExpressions;

namespace Quorate.Browser.Tests.Lessons;

/// <summary>Runs <c>quorate learn</c> outside the checkout.</summary>
public sealed class LessonServer : IDisposable
{
    private readonly ChildProcess _process = ChildProcess.Start(
        [Command, "learn", "--no-browser", "--port", "0"],
        new ChildOptions { WorkingDirectory = Path.GetTempPath() }
    );

    public LessonServer()
    {
        _process.WaitForOutput("Ctrl-C");
        Address = Regex.Match(_process.Output, @"http://127\.0\.0\.1:\d+/").Value;
    }

    /// <summary>Gets the copy of the command beside these tests. That of ./quorate gets its planted bugs only from <c>./quorate learn</c>.</summary>
    public static string Command => Path.Join(AppContext.BaseDirectory, "Quorate.Cli");

    public string Address { get; }

    public void Dispose() => _process.Dispose();
}
