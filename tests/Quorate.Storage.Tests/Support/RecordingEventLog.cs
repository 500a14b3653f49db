namespace Quorate.Storage.Tests;

/// <summary>Records the event log. Each line begins with its level.</summary>
internal sealed class RecordingEventLog : IEventLog
{
    public List<string> Lines { get; } = [];

    public void Log(LogEvent kind, Severity level, string text) => Lines.Add($"{level:D} {text}");
}
