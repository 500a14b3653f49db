using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>Tests a version that no client saw, which is settled before a reader sees the value of an unanswered write.</summary>
public class SettledGapTests
{
    [Theory]
    [InlineData(2, true)]
    [InlineData(7, false)]
    public void A_settled_gap_needs_a_timely_write_whose_value_is_not_seen_later(long secondWriteCalled, bool isLinearizable)
    {
        var register = new VersionedRegister();
        register.Add(UnansweredWrite(value: 10, called: 1));
        register.Add(UnansweredWrite(value: 20, secondWriteCalled));
        register.Add(new VersionedOperation(3, Writes: true, Value: 30, Expected: -1, Called: 3, Returned: 4, Done: true, Version: 2));
        register.Settle(called: 8);
        register.Add(new VersionedOperation(3, Writes: false, Value: 10, Expected: -1, Called: 8, Returned: 9, Done: true, Version: 3));

        Assert.Equal(isLinearizable, register.Check() is null);
    }

    private static VersionedOperation UnansweredWrite(long value, long called) => new(1, true, value, -1, called, long.MaxValue, false, 0);
}
