namespace Quorate.Protocols.Tests.Totem;

[Trait("Tier", "Slow")]
public class RingSimulationTests
{
    [Fact]
    public void Rings_keep_their_invariants_in_every_component_and_merge_after_healing() =>
        Seeds.AssertAllPass(25, 300, RingSimulation.Run);
}
