using Quorate.Primitives;
using Quorate.Simulation.Typed.Queues;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Verifies that the checker detects each violation for a countdown that starts at 3.</summary>
public class CountdownCheckerTests
{
    private readonly CountdownChecker _countdown = new();

    [Fact]
    public void An_acknowledged_signal_counts_exactly_once()
    {
        Apply(10, 2);
        _countdown.Told(Request(), 2, 10);
        AssertViolates("ExactlyOnce", () => _countdown.Told(Request(), 2, 10)); // two signals share one change
        Apply(11, 0);
        AssertViolates("ExactlyOnce", () => _countdown.Told(Request(), 0, 11)); // one signal counted twice
        _countdown.Told(Request(), 0, 12); // zero stays zero
        AssertViolates("AnswersFit", () => _countdown.Told(Request(reset: 4), 3, 13));
    }

    [Fact]
    public void Every_change_is_caused_by_one_request()
    {
        Apply(10, 2);
        AssertViolates("ExactlyOnce", _countdown.Check); // no request was sent
        var signal = Request();
        _countdown.Check(); // the outcome of the signal is unknown
        signal.IsNever = true;
        AssertViolates("ExactlyOnce", _countdown.Check);
        Request();
        Request();
        Apply(11, 5);
        AssertViolates("ExactlyOnce", _countdown.Check); // a signal cannot raise the count
        Request(reset: 5);
        _countdown.Check();
    }

    [Fact]
    public void An_acknowledged_signal_is_not_lost()
    {
        _countdown.Told(Request(), 2, -20);
        AssertViolates("ExactlyOnce", _countdown.Check);
        Apply(10, 2);
        _countdown.Check();
    }

    [Fact]
    public void A_waiter_is_released_exactly_when_the_count_reached_zero()
    {
        Apply(10, 0);
        Apply(20, 2);
        Apply(30, 0);
        Apply(40, 2);
        _countdown.Heard(begun: 20, heard: 29, goesOn: false);
        _countdown.Heard(begun: 20, heard: 40, goesOn: true);
        // The count was zero only before the wait began.
        AssertViolates("WaitersHearZero", () => _countdown.Heard(begun: 20, heard: 29, goesOn: true));
        AssertViolates("WaitersHearZero", () => _countdown.Heard(begun: 20, heard: 40, goesOn: false)); // the waiter missed a zero
    }

    private SimCountdownOperation Request(long? reset = null)
    {
        var asked = new SimCountdownOperation { Reset = reset };
        _countdown.Asked(asked);
        return asked;
    }

    private void Apply(long version, long left)
    {
        byte[] value = new byte[CountdownRow.Bytes];
        new CountdownRow(left, 0).Write(value);
        _countdown.Applied(
            new RowChange
            {
                Kind = PrimitiveKind.Countdown,
                Version = version,
                Exists = true,
                Value = value,
            }
        );
    }

    private static void AssertViolates(string invariant, Action act) =>
        Assert.Equal(invariant, Assert.Throws<BreachException>(act).Promise);
}
