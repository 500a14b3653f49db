using Quorate.Simulation.Checkers;
using Quorate.Simulation.Typed;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Each promise of maps and counters is seen to break.</summary>
public class DataCheckerTests
{
    private const int Mortal = DataRows.Plain,
        Guarded = DataRows.Plain + DataRows.Expiring,
        Counter = DataRows.Entries;
    private readonly DataChecker _data = new();
    private long _order;

    [Fact]
    public void A_write_takes_effect_once()
    {
        Ask(0, 7);
        Ask(0, 8).Outcome = DataOutcome.Never;
        Apply(0, 10, 7);
        Apply(0, 10, 7); // another member
        Breaks("ExactlyOnce", () => Apply(0, 11, 7));
        Breaks("ExactlyOnce", () => Apply(0, 12, 8));
        Breaks("ExactlyOnce", () => Apply(0, 13, 9));
    }

    [Fact]
    public void What_is_acknowledged_took_effect_at_the_version_that_is_told()
    {
        var lost = Ask(0, 7);
        Breaks("NothingAcknowledgedLost", () => _data.OnWritten(lost, -20));
        Apply(0, 10, 7);
        _data.OnWritten(lost, -20);
        _data.OnWritten(lost, 10);
        Breaks("AnswersFit", () => _data.OnWritten(lost, 11));
    }

    [Fact]
    public void A_read_shows_the_state_at_the_version_that_its_client_has_seen()
    {
        Ask(0, 7);
        Ask(0, 8);
        Apply(0, 10, 7);
        Apply(0, 20, 8);
        var read = Ask(0, 0, isRead: true);
        read.Seen = 7;
        _data.OnRead(read, zxid: 19, version: 10);
        Breaks("AnswersFit", () => _data.OnRead(read, zxid: 20, version: 10));
        Breaks("AnswersFit", () => _data.OnRead(read, zxid: 19, version: 11));
    }

    [Fact]
    public void An_entry_goes_when_it_is_removed_or_when_its_owner_or_its_time_is_over()
    {
        Ask(0, 7);
        Apply(0, 10, 7);
        Breaks("NothingAcknowledgedLost", () => Apply(0, 11, 0));

        bool lives = true;
        Ask(Mortal, 8, isOwned: true).IsSessionAlive = () => lives;
        Apply(Mortal, 20, 8);
        Breaks("SessionsEnd", _data.CheckOver);
        Breaks("NothingAcknowledgedLost", () => Apply(Mortal, 21, 0));
        lives = false;
        Ask(Mortal + 1, 9, isOwned: true).IsSessionAlive = () => lives;
        Apply(Mortal + 1, 22, 9);
        Apply(Mortal + 1, 23, 0);

        Ask(Mortal + 1, 10, lifeMillis: 50);
        Apply(Mortal + 1, 24, 10);
        Breaks("NothingAcknowledgedLost", () => Apply(Mortal + 1, 25, 0, micros: 40_000));
        Ask(Mortal + 1, 11, lifeMillis: 50);
        Apply(Mortal + 1, 26, 11);
        Apply(Mortal + 1, 27, 0, micros: 50_000);
        Assert.Equal(4, _data.Stats.Ends);
    }

    [Fact]
    public void Nothing_is_done_under_an_older_grant_than_a_marked_one()
    {
        _data.Marking(0, 100);
        _data.Marked(0, 100);
        Ask(Guarded, 7, token: 100);
        Ask(Guarded, 8, token: 90);
        Apply(Guarded, 10, 7);
        Breaks("Fencing", () => Apply(Guarded, 11, 8));
        _data.OnFenced(0, 90);
        Breaks("Fencing", () => _data.OnFenced(0, 100));
        _data.OnDone(0, 100, mark: 100, writes: true);
        Breaks("Fencing", () => _data.OnDone(0, 90, mark: 100, writes: true));
    }

    [Fact]
    public void A_counter_ends_as_the_number_of_its_additions()
    {
        Count(Ask(Counter, 1), 1);
        Ask(Counter, 1); // nobody knows
        Breaks("ExactlyOnce", _data.Check);
        Apply(Counter, 10, 1);
        _data.Check();
        Apply(Counter, 11, 2);
        _data.Check();
        Apply(Counter, 12, 3);
        Breaks("ExactlyOnce", _data.Check);
    }

    [Fact]
    public void One_order_explains_what_callers_of_a_counter_are_told()
    {
        Count(Ask(Counter, 1), 2);
        Count(Ask(Counter, 1), 1); // asked after the other one was answered
        Apply(Counter, 10, 2);
        Breaks("Linearizable", _data.Check);
    }

    [Fact]
    public void One_order_explains_what_callers_of_a_map_are_told()
    {
        End(Ask(0, 7), DataOutcome.Done);
        Ask(0, 8); // unanswered
        End(Ask(0, 9, expected: 0), DataOutcome.No, seen: 8);
        End(Ask(0, 0, isRead: true), DataOutcome.Done, seen: 8);
        Breaks("Linearizable", _data.Check); // no member has applied it
        Apply(0, 10, 8);
        _data.Check();
        End(Ask(0, 0, isRead: true), DataOutcome.Done, seen: 7);
        Breaks("Linearizable", _data.Check);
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
    public void An_entry_takes_writes_whose_condition_holds(long stands, long expected, long output, long shown, bool fits)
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
        Assert.Equal(fits, new EntryModel().Step((stands, 0), write, out var next));
        if (fits)
            Assert.Equal(output == 1 ? 9 : stands, next.A);
    }

    private SimDataOperation Ask(
        int row,
        long value,
        long expected = EntryModel.Whatever,
        bool isRead = false,
        bool isOwned = false,
        long lifeMillis = 0,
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
            TtlMillis = lifeMillis,
            Token = token,
            Called = ++_order,
            Micros = 0,
        };
        _data.Asked(asked);
        return asked;
    }

    private void End(SimDataOperation asked, DataOutcome fate, long seen = 0) =>
        (asked.Outcome, asked.Seen, asked.Returned) = (fate, seen, ++_order);

    private void Count(SimDataOperation asked, long number) => End(asked, DataOutcome.Done, number);

    private void Apply(int row, long version, long value, long micros = 0) => _data.Applied(row, version, value, micros);

    private static void Breaks(string promise, Action act) => Assert.Equal(promise, Assert.Throws<BreachException>(act).Promise);
}
