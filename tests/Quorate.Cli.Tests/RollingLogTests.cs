using Quorate.Cli.Serve;

namespace Quorate.Cli.Tests;

/// <summary>Checks the log file of the Windows service.</summary>
public sealed class RollingLogTests
{
    [Fact]
    public void A_log_fills_to_its_limit_and_then_replaces_the_older_file()
    {
        using var directory = new TemporaryDirectory();
        string path = directory.PathOf("quorate.log");
        using var log = new RollingLog(path, maxBytes: 6) { NewLine = "\n" };

        foreach (string line in new[] { "11", "22", "33", "é", "" })
            log.WriteLine(line);

        Assert.Equal(("33\né\n", "\n"), (File.ReadAllText(path + ".1"), File.ReadAllText(path)));
    }
}
