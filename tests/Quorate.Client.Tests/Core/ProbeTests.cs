using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

public class ProbeTests
{
    [Fact]
    public void An_unanswered_message_detects_a_stalled_member_before_the_next_regular_ping()
    {
        var harness = new CoreHarness();
        harness.Connect();
        harness.Core.Queries.Submit(new Publication());
        harness.Poll();
        harness.Run(5 * CoreHarness.Second / 2);
        Assert.True(harness.Network.Dials[0].IsAborted);
    }

    private sealed class Publication() : Query(MessageLimits.Kind, [1], (byte)MessageOperation.Publish)
    {
        protected internal override bool ProbesMember => true;

        protected internal override void Write(ByteWriter into) => into.Byte(1);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => Assert.Fail("The member is stalled.");

        protected internal override void OnUnavailable(string reason) => Assert.Fail(reason);
    }
}
