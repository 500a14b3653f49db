using Quorate.Simulation.Typed;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Verifies that the checkers detect each violation for a lock.</summary>
public class LockCheckersTests
{
    private static readonly SimWaiterId s_x = new(0x11, 1),
        s_y = new(0x22, 1),
        s_z = new(0x33, 7);
    private readonly HolderChecker _holders = new();
    private readonly WaitQueueChecker _queues;
    private long _index;

    public LockCheckersTests() => _queues = new WaitQueueChecker(_holders);

    [Fact]
    public void A_lock_is_not_granted_while_another_client_holds_it_by_its_own_clock()
    {
        bool held = true;
        var x = new Holding(1, s_x, 5, () => held);
        _holders.Granted(0, x);
        _holders.Granted(1, new Holding(2, s_y, 6, () => true));
        AssertViolates("LockExclusion", () => _holders.Granted(0, new Holding(2, s_y, 6, () => true)));
        AssertViolates("LockExclusion", () => State(100, (s_x, 0), (s_y, 6)));
        held = false;
        State(200, (s_y, 7));
        _holders.Granted(0, new Holding(2, s_y, 6, () => true));
        Assert.Equal(3, _holders.Grants);
        Assert.Equal(1, _holders.HandOvers);
    }

    [Fact]
    public void A_released_lock_can_be_granted_again()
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
        AssertViolates("FencingGrows", () => _holders.Granted(0, new Holding(2, s_y, 5, () => true)));
        State(10, (s_x, 5));
        AssertViolates("FencingGrows", () => State(20, (s_x, 6)));
        State(30);
        AssertViolates("FencingGrows", () => State(40, (s_y, 4)));
    }

    [Fact]
    public void A_token_is_the_version_of_the_grant() =>
        AssertViolates("FencingGrows", () => _queues.Applied(1, 10, [new SimWaiterRow(0, s_x, 5, 6)], [0]));

    [Fact]
    public void A_lock_has_one_holder() => AssertViolates("OneHolder", () => State(10, (s_x, 5), (s_y, 6)));

    [Fact]
    public void A_join_takes_effect_once()
    {
        State(10, (s_x, 5));
        State(20);
        AssertViolates("ExactlyOnce", () => State(30, (s_x, 0)));
        AssertViolates("ExactlyOnce", () => _queues.Refused(s_x));
        _queues.Refused(s_y);
        AssertViolates("ExactlyOnce", () => State(40, (s_y, 0)));
    }

    [Fact]
    public void A_client_that_has_left_has_no_queue_entry()
    {
        State(10, (s_x, 5), (s_y, 0));
        _queues.CheckLeft(3, session: 0x33);
        AssertViolates("ExactlyOnce", () => _queues.CheckLeft(1, session: 0x11));
        AssertViolates("AnswersFit", () => _queues.OnLeft(0, s_y));
        AssertViolates("SessionsEnd", _queues.CheckEmpty);
        State(20);
        _queues.OnLeft(0, s_y);
        _queues.CheckEmpty();
    }

    [Fact]
    public void A_response_matches_a_state_between_the_request_and_the_response()
    {
        State(100, (s_x, 5), (s_y, 0));
        State(200, (s_y, 6));
        State(300);
        _queues.OnTaken(0, asked: 50, answered: 100);
        _queues.OnTaken(0, asked: 300, answered: 400); // the request may have been evaluated just before
        AssertViolates("AnswersFit", () => _queues.OnTaken(0, asked: 50, answered: 99));
        AssertViolates("AnswersFit", () => _queues.OnTaken(0, asked: 301, answered: 400));
        _queues.OnHolder(0, s_x, asked: 150, answered: 400);
        _queues.OnHolder(0, s_y, asked: 150, answered: 400);
        _queues.OnHolder(0, null, asked: 150, answered: 400);
        AssertViolates("AnswersFit", () => _queues.OnHolder(0, s_z, asked: 150, answered: 400));
        AssertViolates("AnswersFit", () => _queues.OnHolder(0, s_x, asked: 201, answered: 400));
        AssertViolates("AnswersFit", () => _queues.OnHolder(0, null, asked: 150, answered: 250));
    }

    [Fact]
    public void A_lock_may_be_acquired_and_released_within_one_position()
    {
        State(100);
        AssertViolates("AnswersFit", () => _queues.OnTaken(0, asked: 150, answered: 250));
        _queues.Busy(0, 200);
        State(200);
        _queues.OnTaken(0, asked: 150, answered: 250);
        AssertViolates("AnswersFit", () => _queues.OnTaken(0, asked: 201, answered: 250));
    }

    [Fact]
    public void A_position_that_another_member_already_applied_is_ignored()
    {
        State(10, (s_x, 5));
        _queues.Applied(1, 20, [], []);
        _queues.Applied(1, 30, [new SimWaiterRow(0, s_x, 5, 5)], [0]);
        Assert.Equal(1, _queues.Grants);
    }

    private void State(long micros, params (SimWaiterId Entry, long Token)[] entries) =>
        _queues.Applied(
            ++_index,
            micros,
            [.. entries.Select(e => new SimWaiterRow(0, e.Entry, e.Token, e.Token))],
            entries.Length > 0 ? [0] : []
        );

    private static void AssertViolates(string invariant, Action act) =>
        Assert.Equal(invariant, Assert.Throws<BreachException>(act).Promise);
}
