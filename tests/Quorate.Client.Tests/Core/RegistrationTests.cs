using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Rows that are there while their client lives.</summary>
public class RegistrationTests
{
    private static (HeardRow Row, Sent Making) Register(Stage stage)
    {
        var row = new HeardRow { WaitsIndefinitely = true };
        stage.Core.Registrations.Register(row);
        stage.Pump();
        return (row, ExpectMaking(stage));
    }

    private static Sent ExpectMaking(Stage stage)
    {
        var making = stage.Expect(ClientFrame.Command);
        Assert.Equal(-1, making.Arguments().Int64());
        return making;
    }

    [Fact]
    public void After_a_lost_session_the_row_is_made_again()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.Answer(making.Id, AnswerCode.Done);
        Assert.Equal(["made"], row.Heard);
        stage.Break();
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.UnknownSession);
        stage.Serve();
        stage.Answer(ExpectMaking(stage).Id, AnswerCode.Done);
        Assert.Equal(["made", "made"], row.Heard);
    }

    [Fact]
    public void Its_removal_is_repeated_after_a_transaction_has_held_the_entry_too_long()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.Answer(making.Id, AnswerCode.Done);
        stage.Core.Registrations.Unregister(row);
        stage.Pump();
        var removal = stage.Expect(ClientFrame.Command);
        stage.RefuseFrame(ClientFrame.Command, removal.Id, AnswerCode.Locked, "its decision waits");
        Assert.Equal(["made"], row.Heard);
        Assert.Equal(removal.Arguments().Int64(), stage.Expect(ClientFrame.Command).Arguments().Int64());
    }

    [Fact]
    public void A_refused_login_ends_a_new_registration_and_keeps_the_removal_of_an_old_one()
    {
        var stage = new Stage();
        stage.Serve();
        var (old, making) = Register(stage);
        stage.Answer(making.Id, AnswerCode.Done);
        stage.Break();
        var fresh = new HeardRow { WaitsIndefinitely = true };
        stage.Core.Registrations.Register(fresh);
        stage.Core.Registrations.Unregister(old);
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.NotAllowed, "no such user");
        Assert.Contains(fresh.Heard, static heard => heard.StartsWith("unavailable", StringComparison.Ordinal));

        stage.Serve(last: making.Id);
        stage.Answer(stage.Expect(ClientFrame.Command).Id, AnswerCode.Done);
        Assert.Equal(["made", "gone"], old.Heard);
    }

    [Fact]
    public void It_is_removed_by_its_version()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.Answer(making.Id, AnswerCode.Done);
        stage.Core.Registrations.Unregister(row);
        stage.Core.Registrations.Unregister(row);
        stage.Pump();
        var removing = stage.Expect(ClientFrame.Command);
        Assert.Equal(101, removing.Arguments().Int64());
        stage.Answer(removing.Id, AnswerCode.No); // somebody has overwritten it, and it is theirs
        Assert.Equal(["made", "gone"], row.Heard);
    }

    [Fact]
    public void One_that_is_given_up_before_the_answer_is_removed_after_it()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.Core.Registrations.Unregister(row);
        stage.ExpectNothing();
        stage.Answer(making.Id, AnswerCode.Done);
        stage.Answer(stage.Expect(ClientFrame.Command).Id, AnswerCode.Done);
        Assert.Equal(["gone"], row.Heard);
    }

    [Fact]
    public void One_whose_answer_comes_with_the_next_welcome_can_be_removed()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.Break();
        stage.Serve(last: making.Id, (making.Id, [(byte)AnswerCode.Done]));
        Assert.Equal(["made"], row.Heard);
        stage.Core.Registrations.Unregister(row); // it is there, so it must be removed
        stage.Pump();
        Assert.Equal(Stage.AnswerVersion, stage.Expect(ClientFrame.Command).Arguments().Int64());
    }

    [Fact]
    public void One_that_members_refuse_is_over()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.RefuseFrame(ClientFrame.Command, making.Id, AnswerCode.NoRoom, "the disks are full");
        Assert.Equal(["NoRoom: the disks are full", "gone"], row.Heard);
    }

    [Fact]
    public void One_that_was_there_is_made_again_when_the_full_disks_have_room()
    {
        var stage = new Stage();
        stage.Serve();
        var (row, making) = Register(stage);
        stage.Answer(making.Id, AnswerCode.Done);
        stage.Break();
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.UnknownSession);
        stage.Serve();
        for (int i = 0; i < 2; i++)
        {
            stage.RefuseFrame(ClientFrame.Command, ExpectMaking(stage).Id, AnswerCode.NoRoom, "full");
            stage.ExpectNothing();
            stage.Run(Stage.Second);
        }
        Assert.Equal(["made", "delayed: full"], row.Heard);
        stage.Answer(ExpectMaking(stage).Id, AnswerCode.Done);
        Assert.Equal(["made", "delayed: full", "made"], row.Heard);
    }

    private sealed class HeardRow() : Registration(PrimitiveKind.Map, "m"u8.ToArray())
    {
        public List<string> Heard { get; } = [];

        protected internal override void WriteCreate(ByteWriter into) => into.Int64(-1);

        protected internal override void WriteRemove(ByteWriter into, long version) => into.Int64(version);

        protected internal override void OnCreated() => Heard.Add("made");

        protected internal override void OnDelayed(string reason) => Heard.Add("delayed: " + reason);

        protected internal override void OnRefused(AnswerCode code, string reason) => Heard.Add($"{code}: {reason}");

        protected internal override void OnEnded() => Heard.Add("gone");

        protected internal override void OnUnavailable(string reason) => Heard.Add("unavailable: " + reason);
    }
}
