using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Tests;

/// <summary>Tests that the events of protocol cores become sentences for operators.</summary>
public class CoreLogMessagesTests
{
    [Fact]
    public void An_event_for_operators_becomes_a_sentence()
    {
        var outbox = new Outbox();
        outbox.Report(Severity.Info, CoreEvent.EntryRepaired, 5, 2);
        outbox.Report(Severity.Warning, CoreEvent.LaterEntriesDiscarded, 164, 204);
        outbox.Report(Severity.Warning, CoreEvent.ProtocolViolated, 1, 0, 7, "two batches for one slot");
        outbox.Report(Severity.Error, CoreEvent.NotParticipating, detail: "its key is another one");

        Assert.Equal(
            [
                (LogEvent.Mended, "damaged entry repaired by the leader: entry 5 of term 2"),
                (LogEvent.Mended, "the undamaged entries 164 to 204 are discarded too, because they follow a discarded entry"),
                (LogEvent.MemberRefused, "member 1 violated the protocol: two batches for one slot (view 0, slot 7)"),
                (LogEvent.Removed, "this member is not participating: its key is another one"),
            ],
            outbox.Actions.ToArray().Select(static note => CoreLogMessages.Of(note))
        );
    }

    [Fact]
    public void A_fact_for_traces_is_followed_by_its_numbers()
    {
        var outbox = new Outbox();
        outbox.Log("leader in term", 5);

        Assert.Equal((LogEvent.Protocol, "leader in term 5"), CoreLogMessages.Of(outbox.Actions[0]));
    }
}
