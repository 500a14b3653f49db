using Quorate.Simulation.Typed;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Each promise of a lock is seen to break.</summary>
public class LineCheckersTests
{
    private static readonly SimWaiterId s_x = new(0x11, 1),
        s_y = new(0x22, 1),
        s_z = new(0x33, 7);
    private readonly HolderChecker _holders = new();
    private readonly WaitQueueChecker _lines;
    private long _index;

    public LineCheckersTests() => _lines = new WaitQueueChecker(_holders);

    [Fact]
    public void Nobody_is_let_in_while_another_holds_by_its_own_clock()
    {
        bool held = true;
        var x = new Holding(1, s_x, 5, () => held);
        _holders.Granted(0, x);
        _holders.Granted(1, new Holding(2, s_y, 6, () => true));
        Breaks("LockExclusion", () => _holders.Granted(0, new Holding(2, s_y, 6, () => true)));
        Breaks("LockExclusion", () => State(100, (s_x, 0), (s_y, 6)));
        held = false;
        State(200, (s_y, 7));
        _holders.Granted(0, new Holding(2, s_y, 6, () => true));
        Assert.Equal(3, _holders.Grants);
        Assert.Equal(1, _holders.HandOvers);
    }

    [Fact]
    public void Who_gives_a_lock_back_holds_it_no_more()
    {
        var x = new Holding(1, s_x, 5, () => true);
        _holders.Granted(0, x);
        _holders.Over(0, x);
        _holders.Granted(0, new Holding(2, s_y, 6, () => true));
    }

    [Fact]
    public void Tokens_grow()
    {
        var x = new Holding(1, s_x, 5, () => true);
        _holders.Granted(0, x);
        _holders.Over(0, x);
        Breaks("FencingGrows", () => _holders.Granted(0, new Holding(2, s_y, 5, () => true)));
        State(10, (s_x, 5));
        Breaks("FencingGrows", () => State(20, (s_x, 6)));
        State(30);
        Breaks("FencingGrows", () => State(40, (s_y, 4)));
    }

    [Fact]
    public void A_token_is_the_version_of_the_grant() =>
        Breaks("FencingGrows", () => _lines.Applied(1, 10, [new SimWaiterRow(0, s_x, 5, 6)], [0]));

    [Fact]
    public void A_lock_is_granted_to_one() => Breaks("OneHolder", () => State(10, (s_x, 5), (s_y, 6)));

    [Fact]
    public void A_join_takes_effect_once()
    {
        State(10, (s_x, 5));
        State(20);
        Breaks("ExactlyOnce", () => State(30, (s_x, 0)));
        Breaks("ExactlyOnce", () => _lines.Refused(s_x));
        _lines.Refused(s_y);
        Breaks("ExactlyOnce", () => State(40, (s_y, 0)));
    }

    [Fact]
    public void Who_has_left_has_no_entry()
    {
        State(10, (s_x, 5), (s_y, 0));
        _lines.CheckLeft(3, session: 0x33);
        Breaks("ExactlyOnce", () => _lines.CheckLeft(1, session: 0x11));
        Breaks("AnswersFit", () => _lines.OnLeft(0, s_y));
        Breaks("SessionsEnd", _lines.CheckEmpty);
        State(20);
        _lines.OnLeft(0, s_y);
        _lines.CheckEmpty();
    }

    [Fact]
    public void Answers_were_so_between_the_question_and_the_answer()
    {
        State(100, (s_x, 5), (s_y, 0));
        State(200, (s_y, 6));
        State(300);
        _lines.OnTaken(0, asked: 50, answered: 100);
        _lines.OnTaken(0, asked: 300, answered: 400); // it may have been judged just before
        Breaks("AnswersFit", () => _lines.OnTaken(0, asked: 50, answered: 99));
        Breaks("AnswersFit", () => _lines.OnTaken(0, asked: 301, answered: 400));
        _lines.OnHolder(0, s_x, asked: 150, answered: 400);
        _lines.OnHolder(0, s_y, asked: 150, answered: 400);
        _lines.OnHolder(0, null, asked: 150, answered: 400);
        Breaks("AnswersFit", () => _lines.OnHolder(0, s_z, asked: 150, answered: 400));
        Breaks("AnswersFit", () => _lines.OnHolder(0, s_x, asked: 201, answered: 400));
        Breaks("AnswersFit", () => _lines.OnHolder(0, null, asked: 150, answered: 250));
    }

    [Fact]
    public void A_lock_may_be_taken_and_given_back_within_one_position()
    {
        State(100);
        Breaks("AnswersFit", () => _lines.OnTaken(0, asked: 150, answered: 250));
        _lines.Busy(0, 200);
        State(200);
        _lines.OnTaken(0, asked: 150, answered: 250);
        Breaks("AnswersFit", () => _lines.OnTaken(0, asked: 201, answered: 250));
    }

    [Fact]
    public void A_position_that_another_member_applied_before_says_nothing_new()
    {
        State(10, (s_x, 5));
        _lines.Applied(1, 20, [], []);
        _lines.Applied(1, 30, [new SimWaiterRow(0, s_x, 5, 5)], [0]);
        Assert.Equal(1, _lines.Grants);
    }

    private void State(long micros, params (SimWaiterId Entry, long Token)[] entries) =>
        _lines.Applied(
            ++_index,
            micros,
            [.. entries.Select(e => new SimWaiterRow(0, e.Entry, e.Token, e.Token))],
            entries.Length > 0 ? [0] : []
        );

    private static void Breaks(string promise, Action act) => Assert.Equal(promise, Assert.Throws<BreachException>(act).Promise);
}
