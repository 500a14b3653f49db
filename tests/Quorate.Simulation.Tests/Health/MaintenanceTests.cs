using Quorate.Kernel.Typed;
using Quorate.Simulation.Groups;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Rolling restarts and disk replacements by an operator who waits no longer than the documentation requires.</summary>
[Trait("Tier", "Slow")]
public class MaintenanceTests
{
    private static readonly string[] s_protocols = ["raft", "multi-paxos", "zab", GroupRow.PrimaryBackup];

    public static TheoryData<string> Protocols => [.. s_protocols];

    [Theory, MemberData(nameof(Protocols))]
    public void A_rolling_restart_that_waits_for_ready_loses_nothing(string protocol) =>
        Run(protocol, GroupRow.Memory, MaintenanceGate.Ready, replacesDisks: false);

    [Theory, MemberData(nameof(Protocols))]
    public void A_rolling_restart_that_waits_for_safe_to_stop_loses_nothing(string protocol) =>
        Run(protocol, GroupRow.Memory, MaintenanceGate.SafeToStop, replacesDisks: false);

    [Theory, MemberData(nameof(Protocols))]
    public void Replacing_disks_and_waiting_for_ok_at_any_member_loses_nothing(string protocol) =>
        Run(protocol, GroupRow.Disk, MaintenanceGate.Healthy, replacesDisks: true);

    [Fact]
    public void Replacing_disks_and_waiting_for_ready_loses_nothing() => Run("raft", GroupRow.Mapped, MaintenanceGate.Ready, true);

    private static void Run(string protocol, string storage, MaintenanceGate gate, bool replacesDisks)
    {
        int first = 100 * Array.IndexOf(s_protocols, protocol) + 1000 * (int)gate;
        for (int seed = first; seed < first + (Amounts.Full ? 20 : 2); seed++)
        {
            try
            {
                new MaintenanceWorld((ulong)seed, protocol, storage).Maintain(gate, replacesDisks);
            }
            catch (BreachException breach)
            {
                Assert.Fail($"seed {seed}: {breach.Message}");
            }
        }
    }
}
