using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Writes: what their callers hear when connections and sessions end before the answer came.</summary>
public class WriteTests
{
    private const long Second = Stage.Second;

    private static (HeardWrite Write, Sent Sent) Do(Stage stage, bool isPatient = true)
    {
        var write = new HeardWrite { WaitsIndefinitely = isPatient };
        stage.Core.Commands.Submit(write);
        stage.Pump();
        return (write, stage.Expect(ClientFrame.Command));
    }

    private static void EndSession(Stage stage)
    {
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.UnknownSession);
    }

    [Fact]
    public void An_answer_has_its_version_also_when_the_next_welcome_tells_it()
    {
        var stage = new Stage();
        stage.Serve();
        var (one, first) = Do(stage);
        stage.Answer(first.Id, AnswerCode.Done);
        Assert.Equal(["Done 101"], one.Heard);
        var (two, second) = Do(stage);
        stage.Break();
        stage.Serve(last: second.Id, (second.Id, [(byte)AnswerCode.Done]));
        Assert.Equal(["Done 77"], two.Heard);
        stage.ExpectNothing();
    }

    [Fact]
    public void Nobody_knows_what_became_of_a_write_whose_session_is_over()
    {
        var stage = new Stage();
        stage.Serve();
        var (sent, _) = Do(stage);
        stage.Break();
        var unsent = new HeardWrite { WaitsIndefinitely = true };
        stage.Core.Commands.Submit(unsent);
        EndSession(stage);
        Assert.Equal(["unknown: the session ended before a response was received"], sent.Heard);
        Assert.Empty(unsent.Heard);
        stage.Serve();
        var command = stage.Expect(ClientFrame.Command);
        Assert.Equal(1, command.Id);
        stage.Answer(1, AnswerCode.Done);
        Assert.Equal(["Done 101"], unsent.Heard);
        Assert.Single(sent.Heard);
    }

    [Fact]
    public void A_lost_session_still_tells_what_became_of_its_writes()
    {
        var stage = new Stage();
        stage.Serve();
        var (done, first) = Do(stage);
        var (late, _) = Do(stage);
        stage.Break();
        stage.Run(20 * Second);
        Assert.Empty(done.Heard);
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Welcome(last: first.Id, [(first.Id, [(byte)AnswerCode.Done])]);
        stage.Expect(ClientFrame.Bye);
        Assert.Equal(["Done 77"], done.Heard);
        Assert.Empty(late.Heard); // it was not done, and never will be in that session
        stage.Tell(MemberFrame.Closing, w => w.Text(""));
        stage.Serve();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, AnswerCode.Done);
        Assert.Equal(["Done 101"], late.Heard);
        Assert.Single(done.Heard);
    }

    [Fact]
    public void Whoever_cannot_cancel_hears_after_the_time_out_whether_it_may_have_happened()
    {
        var stage = new Stage("a:1");
        stage.Serve();
        var (sent, command) = Do(stage, isPatient: false);
        stage.Break("it burns");
        var unsent = new HeardWrite();
        stage.Core.Commands.Submit(unsent);
        stage.Run(10 * Second);
        Assert.StartsWith("unknown: a:1: ", Assert.Single(sent.Heard), StringComparison.Ordinal);
        Assert.StartsWith("unavailable: a:1: ", Assert.Single(unsent.Heard), StringComparison.Ordinal);

        // Neither happens after that.
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Welcome(last: command.Id - 1);
        stage.Expect(ClientFrame.Bye);
        stage.Tell(MemberFrame.Closing, w => w.Text(""));
        stage.Serve();
        stage.ExpectNothing();
    }

    [Fact]
    public void A_busy_member_gets_it_again_under_a_new_number()
    {
        var stage = new Stage();
        stage.Serve();
        var (write, first) = Do(stage);
        stage.RefuseFrame(ClientFrame.Command, first.Id, AnswerCode.Busy, "too much is under way");
        stage.Run(Second);
        var again = stage.Expect(ClientFrame.Command);
        Assert.Equal(first.Id + 1, again.Id);
        stage.RefuseFrame(ClientFrame.Command, again.Id, AnswerCode.Invalid, "no such thing");
        Assert.Equal(["Invalid 0"], write.Heard);
    }

    [Fact]
    public void Closing_the_client_ends_every_write()
    {
        var stage = new Stage();
        stage.Serve();
        var (sent, _) = Do(stage);
        stage.Break();
        var unsent = new HeardWrite();
        stage.Core.Commands.Submit(unsent);
        stage.Core.Close();
        var after = new HeardWrite();
        stage.Core.Commands.Submit(after);
        Assert.Equal(["unknown: the client was disposed before a response was received"], sent.Heard);
        Assert.Equal(["unavailable: "], unsent.Heard);
        Assert.Equal(["unavailable: "], after.Heard);
    }

    private sealed class HeardWrite() : Command(PrimitiveKind.Map, "m"u8.ToArray(), (byte)DataOperation.Change)
    {
        public List<string> Heard { get; } = [];

        internal override bool IsWanted => Heard.Count == 0;

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) => Heard.Add($"{code} {Version}");

        protected internal override void OnUnavailable(string reason) => Heard.Add("unavailable: " + reason);

        protected internal override void OnOutcomeUnknown(string reason) => Heard.Add("unknown: " + reason);
    }
}
