using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests rows that exist as long as their client is alive.</summary>
public class RegistrationTests
{
    private static (RecordingRegistration Row, Sent Creation) Register(CoreHarness harness)
    {
        var row = new RecordingRegistration { WaitsIndefinitely = true };
        harness.Core.Registrations.Register(row);
        harness.Poll();
        return (row, ExpectCreation(harness));
    }

    private static Sent ExpectCreation(CoreHarness harness)
    {
        var creation = harness.Expect(ClientFrame.Command);
        Assert.Equal(-1, creation.Arguments().Int64());
        return creation;
    }

    [Fact]
    public void A_registration_is_created_again_after_a_lost_session()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.Answer(creation.Id, AnswerCode.Done);
        Assert.Equal(["created"], row.Events);
        harness.Disconnect();
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.UnknownSession);
        harness.Connect();
        harness.Answer(ExpectCreation(harness).Id, AnswerCode.Done);
        Assert.Equal(["created", "created"], row.Events);
    }

    [Fact]
    public void A_removal_is_repeated_after_a_transaction_has_held_the_entry_too_long()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.Answer(creation.Id, AnswerCode.Done);
        harness.Core.Registrations.Unregister(row);
        harness.Poll();
        var removal = harness.Expect(ClientFrame.Command);
        harness.RefuseFrame(ClientFrame.Command, removal.Id, AnswerCode.Locked, "its decision waits");
        Assert.Equal(["created"], row.Events);
        Assert.Equal(removal.Arguments().Int64(), harness.Expect(ClientFrame.Command).Arguments().Int64());
    }

    [Fact]
    public void A_refused_login_ends_a_new_registration_and_keeps_the_removal_of_an_old_one()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (old, creation) = Register(harness);
        harness.Answer(creation.Id, AnswerCode.Done);
        harness.Disconnect();
        var fresh = new RecordingRegistration { WaitsIndefinitely = true };
        harness.Core.Registrations.Register(fresh);
        harness.Core.Registrations.Unregister(old);
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.NotAllowed, "no such user");
        Assert.Contains(fresh.Events, static text => text.StartsWith("unavailable", StringComparison.Ordinal));

        harness.Connect(last: creation.Id);
        harness.Answer(harness.Expect(ClientFrame.Command).Id, AnswerCode.Done);
        Assert.Equal(["created", "gone"], old.Events);
    }

    [Fact]
    public void A_registration_is_removed_by_its_version()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.Answer(creation.Id, AnswerCode.Done);
        harness.Core.Registrations.Unregister(row);
        harness.Core.Registrations.Unregister(row);
        harness.Poll();
        var removing = harness.Expect(ClientFrame.Command);
        Assert.Equal(101, removing.Arguments().Int64());
        harness.Answer(removing.Id, AnswerCode.No); // another client has overwritten the row
        Assert.Equal(["created", "gone"], row.Events);
    }

    [Fact]
    public void A_registration_that_is_canceled_before_its_response_is_removed_after_it()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.Core.Registrations.Unregister(row);
        harness.ExpectNothing();
        harness.Answer(creation.Id, AnswerCode.Done);
        harness.Answer(harness.Expect(ClientFrame.Command).Id, AnswerCode.Done);
        Assert.Equal(["gone"], row.Events);
    }

    [Fact]
    public void A_registration_whose_response_arrives_with_the_next_welcome_can_be_removed()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.Disconnect();
        harness.Connect(last: creation.Id, (creation.Id, [(byte)AnswerCode.Done]));
        Assert.Equal(["created"], row.Events);
        harness.Core.Registrations.Unregister(row); // the row exists, so it must be removed
        harness.Poll();
        Assert.Equal(CoreHarness.AnswerVersion, harness.Expect(ClientFrame.Command).Arguments().Int64());
    }

    [Fact]
    public void A_refused_registration_ends()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.RefuseFrame(ClientFrame.Command, creation.Id, AnswerCode.NoRoom, "the disks are full");
        Assert.Equal(["NoRoom: the disks are full", "gone"], row.Events);
    }

    [Fact]
    public void A_registration_is_created_again_when_the_full_disks_have_space()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (row, creation) = Register(harness);
        harness.Answer(creation.Id, AnswerCode.Done);
        harness.Disconnect();
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.UnknownSession);
        harness.Connect();
        for (int i = 0; i < 2; i++)
        {
            harness.RefuseFrame(ClientFrame.Command, ExpectCreation(harness).Id, AnswerCode.NoRoom, "full");
            harness.ExpectNothing();
            harness.Run(CoreHarness.Second);
        }
        Assert.Equal(["created", "delayed: full"], row.Events);
        harness.Answer(ExpectCreation(harness).Id, AnswerCode.Done);
        Assert.Equal(["created", "delayed: full", "created"], row.Events);
    }

    private sealed class RecordingRegistration() : Registration(PrimitiveKind.Map, "m"u8.ToArray())
    {
        public List<string> Events { get; } = [];

        protected internal override void WriteCreate(ByteWriter into) => into.Int64(-1);

        protected internal override void WriteRemove(ByteWriter into, long version) => into.Int64(version);

        protected internal override void OnCreated() => Events.Add("created");

        protected internal override void OnDelayed(string reason) => Events.Add("delayed: " + reason);

        protected internal override void OnRefused(AnswerCode code, string reason) => Events.Add($"{code}: {reason}");

        protected internal override void OnEnded() => Events.Add("gone");

        protected internal override void OnUnavailable(string reason) => Events.Add("unavailable: " + reason);
    }
}
