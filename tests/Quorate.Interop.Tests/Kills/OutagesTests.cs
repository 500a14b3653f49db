using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Runs the <see cref="OutageSequence"/> for the protocols that have a configurable election timeout.</summary>
public sealed class OutagesTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("raft")]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    public void Power_cut_rolling_restart_and_lost_disk(string protocol) => OutageSequence.Run(protocol, 3, output);
}

/// <summary>Runs the <see cref="OutageSequence"/> for the protocols whose timeouts are fixed and short.</summary>
[Collection(Exclusive.Name), Trait("Category", "Exclusive")]
public sealed class FixedTimeoutOutagesTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("totem", 3)]
    [InlineData("pbft", 4)]
    public void Power_cut_rolling_restart_and_lost_disk(string protocol, int members) => OutageSequence.Run(protocol, members, output);
}
