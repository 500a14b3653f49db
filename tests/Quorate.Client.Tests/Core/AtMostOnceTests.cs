using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests that messages are sent and delivered at most once (src/Core/Quorate.Runtime/Messages/README.md, rules 9 and 10).</summary>
public class AtMostOnceTests
{
    [Fact]
    public void An_unrepeatable_query_fails_with_its_connection_and_other_queries_are_sent_again()
    {
        var harness = new CoreHarness();
        harness.Connect();
        RecordingQuery once = new(isOnce: true),
            other = new(isOnce: false),
            unsent = new(isOnce: true);
        harness.Core.Queries.Submit(once);
        harness.Core.Queries.Submit(other);
        harness.Poll();
        Assert.Equal(2, harness.Read().Count);
        harness.Disconnect();
        Assert.Equal(["broken"], once.Events);
        harness.Core.Queries.Submit(unsent); // it has not been sent yet
        harness.Connect();
        Assert.Equal([other.Id, unsent.Id], harness.Read().Select(static sent => sent.Id));
        Assert.Empty(other.Events.Concat(unsent.Events));
    }

    [Fact]
    public void A_client_that_moves_to_a_lagging_member_receives_no_message_twice()
    {
        var deduplicator = new MessageDeduplicator();
        MessageId Of(byte source, ulong run, long number) => new(source, run, number);
        Assert.True(deduplicator.IsNew(Of(1, 7, 1)) && deduplicator.IsNew(Of(1, 7, 3)) && deduplicator.IsNew(Of(2, 5, 1)));
        Assert.False(deduplicator.IsNew(Of(1, 7, 2)) || deduplicator.IsNew(Of(1, 7, 3)));
        Assert.True(deduplicator.IsNew(Of(1, 7, 4)) && deduplicator.IsNew(Of(1, 6, 1))); // the source restarted with its clock set back
        Assert.False(deduplicator.IsNew(Of(1, 7, 4)) || deduplicator.IsNew(Of(1, 6, 1)));
        Assert.True(deduplicator.IsNew(default) && deduplicator.IsNew(default)); // direct messages have no id
    }

    private sealed class RecordingQuery(bool isOnce) : Query(MessageLimits.Kind, "news"u8.ToArray(), 1)
    {
        public List<string> Events { get; } = [];

        protected internal override bool IsUnrepeatable => isOnce;

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => Events.Add($"{code}");

        protected internal override void OnUnavailable(string reason) => Events.Add("unavailable");

        protected internal override void OnConnectionLost(string reason) => Events.Add("broken");
    }
}
