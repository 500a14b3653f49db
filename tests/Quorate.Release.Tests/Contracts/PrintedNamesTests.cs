using Quorate.Wire;

namespace Quorate.Release.Tests.Contracts;

/// <summary>Pins the identifiers that reach logs and audit lines, where programs match them. QUORATE_REWRITE=1 adds new ones.</summary>
public class PrintedNamesTests
{
    [Fact]
    public void Log_events_and_audited_operations_keep_their_names()
    {
        string[] names =
        [
            .. Enum.GetValues<LogEvent>().Select(kind => $"event {(int)kind} {kind}"),
            .. Enum.GetValues<PrimitiveKind>().Select(kind => $"kind {(int)kind} {kind}"),
            .. OperationTable.All.Select(row => $"operation {row.Name}").Distinct(),
        ];
        string path = Path.Join(Recorded.ProjectFolder, "Contracts", "printed-names.txt");
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllLines(path, File.ReadAllLines(path).Union(names));
        Assert.Equal(File.ReadAllLines(path).Order(StringComparer.Ordinal), names.Order(StringComparer.Ordinal));
    }
}
