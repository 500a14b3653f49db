namespace Quorate.Cli.Tests.Processes;

public sealed class SystemdUnitTests
{
    /// <summary>Exit code 2 includes errors that pass by themselves, such as a host name that does not resolve yet.</summary>
    [Fact]
    public void The_unit_restarts_after_every_failure_without_a_limit()
    {
        string[] lines = File.ReadAllLines(Checkout.PathOf("deploy/systemd/quorate.service"));
        Assert.Contains("Restart=on-failure", lines);
        Assert.Contains("StartLimitIntervalSec=0", lines);
        Assert.DoesNotContain(lines, static line => line.StartsWith("RestartPreventExitStatus") || line.StartsWith("SuccessExitStatus"));
    }
}
