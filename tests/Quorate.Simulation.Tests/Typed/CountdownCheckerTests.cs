using Quorate.Primitives;
using Quorate.Simulation.Typed.Queues;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Each promise of a countdown, which begins at 3, is seen to break.</summary>
public class CountdownCheckerTests
{
    private readonly CountdownChecker _countdown = new();

    [Fact]
    public void A_signal_that_was_answered_counted_once()
    {
        Apply(10, 2);
        _countdown.Told(Ask(), 2, 10);
        Breaks("ExactlyOnce", () => _countdown.Told(Ask(), 2, 10)); // one change for two
        Apply(11, 0);
        Breaks("ExactlyOnce", () => _countdown.Told(Ask(), 0, 11)); // two at once
        _countdown.Told(Ask(), 0, 12); // zero stays zero
        Breaks("AnswersFit", () => _countdown.Told(Ask(reset: 4), 3, 13));
    }

    [Fact]
    public void A_change_is_one_requests()
    {
        Apply(10, 2);
        Breaks("ExactlyOnce", _countdown.Check); // nobody asked
        var signal = Ask();
        _countdown.Check(); // whether it counted nobody was told
        signal.IsNever = true;
        Breaks("ExactlyOnce", _countdown.Check);
        Ask();
        Ask();
        Apply(11, 5);
        Breaks("ExactlyOnce", _countdown.Check); // no signal does that
        Ask(reset: 5);
        _countdown.Check();
    }

    [Fact]
    public void What_was_answered_is_not_lost()
    {
        _countdown.Told(Ask(), 2, -20);
        Breaks("ExactlyOnce", _countdown.Check);
        Apply(10, 2);
        _countdown.Check();
    }

    [Fact]
    public void Who_waits_goes_on_at_zero_and_only_then()
    {
        Apply(10, 0);
        Apply(20, 2);
        Apply(30, 0);
        Apply(40, 2);
        _countdown.Heard(begun: 20, heard: 29, goesOn: false);
        _countdown.Heard(begun: 20, heard: 40, goesOn: true);
        Breaks("WaitersHearZero", () => _countdown.Heard(begun: 20, heard: 29, goesOn: true)); // that zero was over
        Breaks("WaitersHearZero", () => _countdown.Heard(begun: 20, heard: 40, goesOn: false)); // it is forgotten
    }

    private SimCountdownOperation Ask(long? reset = null)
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

    private static void Breaks(string promise, Action act) => Assert.Equal(promise, Assert.Throws<BreachException>(act).Promise);
}
