namespace Quorate.Runtime.Groups;

/// <summary>Prefixes each log event with the name of a partition.</summary>
internal sealed class PartitionEventLog(IEventLog eventLog, string name) : IEventLog
{
    public void Log(LogEvent kind, Severity level, string text) => eventLog.Log(kind, level, $"{name}: {text}");
}
