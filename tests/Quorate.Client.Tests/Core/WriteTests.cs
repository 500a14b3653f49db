using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests the outcomes of writes whose connection or session ends before the response.</summary>
public class WriteTests
{
    private const long Second = CoreHarness.Second;

    private static (RecordingWrite Write, Sent Sent) Submit(CoreHarness harness, bool waitsIndefinitely = true)
    {
        var write = new RecordingWrite { WaitsIndefinitely = waitsIndefinitely };
        harness.Core.Commands.Submit(write);
        harness.Poll();
        return (write, harness.Expect(ClientFrame.Command));
    }

    private static void EndSession(CoreHarness harness)
    {
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.UnknownSession);
    }

    [Fact]
    public void A_response_has_its_version_also_when_the_next_welcome_delivers_it()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (one, first) = Submit(harness);
        harness.Answer(first.Id, AnswerCode.Done);
        Assert.Equal(["Done 101"], one.Events);
        var (two, second) = Submit(harness);
        harness.Disconnect();
        harness.Connect(last: second.Id, (second.Id, [(byte)AnswerCode.Done]));
        Assert.Equal(["Done 77"], two.Events);
        harness.ExpectNothing();
    }

    [Fact]
    public void A_write_whose_session_has_ended_has_an_unknown_outcome()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (sent, _) = Submit(harness);
        harness.Disconnect();
        var unsent = new RecordingWrite { WaitsIndefinitely = true };
        harness.Core.Commands.Submit(unsent);
        EndSession(harness);
        Assert.Equal(["unknown: the session ended before a response was received"], sent.Events);
        Assert.Empty(unsent.Events);
        harness.Connect();
        var command = harness.Expect(ClientFrame.Command);
        Assert.Equal(1, command.Id);
        harness.Answer(1, AnswerCode.Done);
        Assert.Equal(["Done 101"], unsent.Events);
        Assert.Single(sent.Events);
    }

    [Fact]
    public void A_lost_session_still_reports_the_outcomes_of_its_writes()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (done, first) = Submit(harness);
        var (late, _) = Submit(harness);
        harness.Disconnect();
        harness.Run(20 * Second);
        Assert.Empty(done.Events);
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Welcome(last: first.Id, [(first.Id, [(byte)AnswerCode.Done])]);
        harness.Expect(ClientFrame.Bye);
        Assert.Equal(["Done 77"], done.Events);
        Assert.Empty(late.Events); // it was not applied, and cannot be applied in that session
        harness.Send(MemberFrame.Closing, w => w.Text(""));
        harness.Connect();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, AnswerCode.Done);
        Assert.Equal(["Done 101"], late.Events);
        Assert.Single(done.Events);
    }

    [Fact]
    public void A_write_without_a_cancellation_token_reports_after_the_timeout_whether_it_may_have_been_applied()
    {
        var harness = new CoreHarness("a:1");
        harness.Connect();
        var (sent, command) = Submit(harness, waitsIndefinitely: false);
        harness.Disconnect("connection reset");
        var unsent = new RecordingWrite();
        harness.Core.Commands.Submit(unsent);
        harness.Run(10 * Second);
        Assert.StartsWith("unknown: a:1: ", Assert.Single(sent.Events), StringComparison.Ordinal);
        Assert.StartsWith("unavailable: a:1: ", Assert.Single(unsent.Events), StringComparison.Ordinal);

        // Neither write is sent afterwards.
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Welcome(last: command.Id - 1);
        harness.Expect(ClientFrame.Bye);
        harness.Send(MemberFrame.Closing, w => w.Text(""));
        harness.Connect();
        harness.ExpectNothing();
    }

    [Fact]
    public void A_write_that_a_busy_member_refuses_is_sent_again_with_a_new_number()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (write, first) = Submit(harness);
        harness.RefuseFrame(ClientFrame.Command, first.Id, AnswerCode.Busy, "too much is under way");
        harness.Run(Second);
        var again = harness.Expect(ClientFrame.Command);
        Assert.Equal(first.Id + 1, again.Id);
        harness.RefuseFrame(ClientFrame.Command, again.Id, AnswerCode.Invalid, "no such thing");
        Assert.Equal(["Invalid 0"], write.Events);
    }

    [Fact]
    public void Closing_the_client_ends_every_write()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (sent, _) = Submit(harness);
        harness.Disconnect();
        var unsent = new RecordingWrite();
        harness.Core.Commands.Submit(unsent);
        harness.Core.Close();
        var after = new RecordingWrite();
        harness.Core.Commands.Submit(after);
        Assert.Equal(["unknown: the client was disposed before a response was received"], sent.Events);
        Assert.Equal(["unavailable: "], unsent.Events);
        Assert.Equal(["unavailable: "], after.Events);
    }

    private sealed class RecordingWrite() : Command(PrimitiveKind.Map, "m"u8.ToArray(), (byte)DataOperation.Change)
    {
        public List<string> Events { get; } = [];

        internal override bool IsWanted => Events.Count == 0;

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) => Events.Add($"{code} {Version}");

        protected internal override void OnUnavailable(string reason) => Events.Add("unavailable: " + reason);

        protected internal override void OnOutcomeUnknown(string reason) => Events.Add("unknown: " + reason);
    }
}
