using Quorate.Simulation.Checkers;
using Quorate.Simulation.Typed;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Verifies that the checker detects each violation for maps and counters.</summary>
public class DataCheckerTests
{
    private const int Expiring = DataRows.Plain,
        Guarded = DataRows.Plain + DataRows.Expiring,
        Counter = DataRows.Entries;
    private readonly DataChecker _data = new();
    private long _order;

    [Fact]
    public void A_write_takes_effect_once()
    {
        Request(0, 7);
        Request(0, 8).Outcome = DataOutcome.Never;
        Apply(0, 10, 7);
        Apply(0, 10, 7); // at another member
        AssertViolates("ExactlyOnce", () => Apply(0, 11, 7));
        AssertViolates("ExactlyOnce", () => Apply(0, 12, 8));
        AssertViolates("ExactlyOnce", () => Apply(0, 13, 9));
    }

    [Fact]
    public void An_acknowledged_write_took_effect_at_the_reported_version()
    {
        var lost = Request(0, 7);
        AssertViolates("NothingAcknowledgedLost", () => _data.OnWritten(lost, -20));
        Apply(0, 10, 7);
        _data.OnWritten(lost, -20);
        _data.OnWritten(lost, 10);
        AssertViolates("AnswersFit", () => _data.OnWritten(lost, 11));
    }

    [Fact]
    public void A_read_shows_the_state_at_the_version_that_its_client_has_seen()
    {
        Request(0, 7);
        Request(0, 8);
        Apply(0, 10, 7);
        Apply(0, 20, 8);
        var read = Request(0, 0, isRead: true);
        read.Seen = 7;
        _data.OnRead(read, zxid: 19, version: 10);
        AssertViolates("AnswersFit", () => _data.OnRead(read, zxid: 20, version: 10));
        AssertViolates("AnswersFit", () => _data.OnRead(read, zxid: 19, version: 11));
    }

    [Fact]
    public void An_entry_disappears_only_when_it_is_removed_or_its_session_or_time_to_live_ends()
    {
        Request(0, 7);
        Apply(0, 10, 7);
        AssertViolates("NothingAcknowledgedLost", () => Apply(0, 11, 0));

        bool isSessionAlive = true;
        Request(Expiring, 8, isOwned: true).IsSessionAlive = () => isSessionAlive;
        Apply(Expiring, 20, 8);
        AssertViolates("SessionsEnd", _data.CheckOver);
        AssertViolates("NothingAcknowledgedLost", () => Apply(Expiring, 21, 0));
        isSessionAlive = false;
        Request(Expiring + 1, 9, isOwned: true).IsSessionAlive = () => isSessionAlive;
        Apply(Expiring + 1, 22, 9);
        Apply(Expiring + 1, 23, 0);

        Request(Expiring + 1, 10, ttlMillis: 50);
        Apply(Expiring + 1, 24, 10);
        AssertViolates("NothingAcknowledgedLost", () => Apply(Expiring + 1, 25, 0, micros: 40_000));
        Request(Expiring + 1, 11, ttlMillis: 50);
        Apply(Expiring + 1, 26, 11);
        Apply(Expiring + 1, 27, 0, micros: 50_000);
        Assert.Equal(4, _data.Stats.Ends);
    }

    [Fact]
    public void No_write_succeeds_with_a_token_below_the_fence_mark()
    {
        _data.Marking(0, 100);
        _data.Marked(0, 100);
        Request(Guarded, 7, token: 100);
        Request(Guarded, 8, token: 90);
        Apply(Guarded, 10, 7);
        AssertViolates("Fencing", () => Apply(Guarded, 11, 8));
        _data.OnFenced(0, 90);
        AssertViolates("Fencing", () => _data.OnFenced(0, 100));
        _data.OnDone(0, 100, mark: 100, writes: true);
        AssertViolates("Fencing", () => _data.OnDone(0, 90, mark: 100, writes: true));
    }

    [Fact]
    public void The_final_value_of_a_counter_equals_the_number_of_additions()
    {
        Count(Request(Counter, 1), 1);
        Request(Counter, 1); // the outcome is unknown
        AssertViolates("ExactlyOnce", _data.Check);
        Apply(Counter, 10, 1);
        _data.Check();
        Apply(Counter, 11, 2);
        _data.Check();
        Apply(Counter, 12, 3);
        AssertViolates("ExactlyOnce", _data.Check);
    }

    [Fact]
    public void The_results_of_a_counter_must_be_linearizable()
    {
        Count(Request(Counter, 1), 2);
        Count(Request(Counter, 1), 1); // sent after the first addition was acknowledged
        Apply(Counter, 10, 2);
        AssertViolates("Linearizable", _data.Check);
    }

    [Fact]
    public void The_results_of_a_map_must_be_linearizable()
    {
        End(Request(0, 7), DataOutcome.Done);
        Request(0, 8); // unanswered
        End(Request(0, 9, expected: 0), DataOutcome.No, seen: 8);
        End(Request(0, 0, isRead: true), DataOutcome.Done, seen: 8);
        AssertViolates("Linearizable", _data.Check); // no member has applied it
        Apply(0, 10, 8);
        _data.Check();
        End(Request(0, 0, isRead: true), DataOutcome.Done, seen: 7);
        AssertViolates("Linearizable", _data.Check);
    }

    [Theory]
    [InlineData(0, EntryModel.Something, 0, 0, true)]
    [InlineData(0, EntryModel.Something, 1, 0, false)]
    [InlineData(5, EntryModel.Something, 1, 0, true)]
    [InlineData(5, 0, 0, 5, true)]
    [InlineData(5, 0, 0, 4, false)]
    [InlineData(5, 0, 1, 0, false)]
    [InlineData(5, 5, 1, 0, true)]
    [InlineData(5, EntryModel.Whatever, 1, 0, true)]
    [InlineData(5, EntryModel.Whatever, 0, 5, false)]
    public void An_entry_accepts_the_writes_whose_condition_holds(long current, long expected, long output, long shown, bool fits)
    {
        var write = new Operation
        {
            Client = 1,
            Key = 1,
            Kind = EntryModel.Write,
            Input = 9,
            Input2 = expected,
            Output = output,
            Output2 = shown,
            Called = 1,
            Returned = 2,
        };
        Assert.Equal(fits, new EntryModel().Step((current, 0), write, out var next));
        if (fits)
            Assert.Equal(output == 1 ? 9 : current, next.A);
    }

    private SimDataOperation Request(
        int row,
        long value,
        long expected = EntryModel.Whatever,
        bool isRead = false,
        bool isOwned = false,
        long ttlMillis = 0,
        long token = 0
    )
    {
        var asked = new SimDataOperation
        {
            Client = 1,
            Row = row,
            Value = value,
            Expected = expected,
            IsRead = isRead,
            IsOwned = isOwned,
            TtlMillis = ttlMillis,
            Token = token,
            Called = ++_order,
            Micros = 0,
        };
        _data.Asked(asked);
        return asked;
    }

    private void End(SimDataOperation asked, DataOutcome outcome, long seen = 0) =>
        (asked.Outcome, asked.Seen, asked.Returned) = (outcome, seen, ++_order);

    private void Count(SimDataOperation asked, long number) => End(asked, DataOutcome.Done, number);

    private void Apply(int row, long version, long value, long micros = 0) => _data.Applied(row, version, value, micros);

    private static void AssertViolates(string invariant, Action act) =>
        Assert.Equal(invariant, Assert.Throws<BreachException>(act).Promise);
}
