using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>What a client may say once only (src/Quorate.Runtime/Messages/README.md, rules 9 and 10).</summary>
public class OnceTests
{
    [Fact]
    public void What_may_be_said_once_ends_with_its_connection_and_all_else_is_asked_again()
    {
        var stage = new Stage();
        stage.Serve();
        Said once = new(isOnce: true),
            other = new(isOnce: false),
            unsent = new(isOnce: true);
        stage.Core.Queries.Submit(once);
        stage.Core.Queries.Submit(other);
        stage.Pump();
        Assert.Equal(2, stage.Read().Count);
        stage.Break();
        Assert.Equal(["broken"], once.Heard);
        stage.Core.Queries.Submit(unsent); // nobody has heard of it yet
        stage.Serve();
        Assert.Equal([other.Id, unsent.Id], stage.Read().Select(static sent => sent.Id));
        Assert.Empty(other.Heard.Concat(unsent.Heard));
    }

    [Fact]
    public void Who_goes_to_a_member_that_is_behind_hears_nothing_twice()
    {
        var heard = new MessageDeduplicator();
        MessageId Of(byte source, ulong life, long number) => new(source, life, number);
        Assert.True(heard.IsNew(Of(1, 7, 1)) && heard.IsNew(Of(1, 7, 3)) && heard.IsNew(Of(2, 5, 1)));
        Assert.False(heard.IsNew(Of(1, 7, 2)) || heard.IsNew(Of(1, 7, 3)));
        Assert.True(heard.IsNew(Of(1, 7, 4)) && heard.IsNew(Of(1, 6, 1))); // it started again, with its clock set back
        Assert.False(heard.IsNew(Of(1, 7, 4)) || heard.IsNew(Of(1, 6, 1)));
        Assert.True(heard.IsNew(default) && heard.IsNew(default)); // to one
    }

    private sealed class Said(bool isOnce) : Query(MessageLimits.Kind, "news"u8.ToArray(), 1)
    {
        public List<string> Heard { get; } = [];

        protected internal override bool IsUnrepeatable => isOnce;

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => Heard.Add($"{code}");

        protected internal override void OnUnavailable(string reason) => Heard.Add("unavailable");

        protected internal override void OnConnectionLost(string reason) => Heard.Add("broken");
    }
}
