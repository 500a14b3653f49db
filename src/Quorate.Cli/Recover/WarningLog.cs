namespace Quorate.Cli.Recover;

/// <summary>Prints warnings to standard error.</summary>
internal sealed class WarningLog : IEventLog
{
    public void Log(LogEvent kind, int level, string text)
    {
        if (level >= 2)
            Console.Error.WriteLine(text);
    }
}
