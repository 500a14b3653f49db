using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Backup;

/// <summary>Who may take a backup (backup.md §5).</summary>
public class BackupAccessTests
{
    [Theory]
    [InlineData("", "", true)]
    [InlineData("a/", "", false)]
    [InlineData("", "a/", false)]
    public void A_backup_needs_read_and_manage_on_all_names_and_is_audited(string reads, string manages, bool isAllowed)
    {
        var stage = new GateStage();
        stage.Users.With("ops", Proof.Password, (reads, Right.Read | Right.Write | Right.Hold), (manages, Right.Manage));
        var backup = Open(stage, "ops");
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, backup.Code);
        var line = Assert.Single(stage.Audit.Lines);
        Assert.Equal(("ops", "backup", isAllowed), (line.Who, line.What, line.Outcome == IAudit.Done));
        stage.Users.Remove("ops");
        stage.Stage.Network.Until(() => backup.IsClosed, 100);
    }

    [Theory]
    [InlineData("")]
    [InlineData("stranger")]
    public void A_client_without_a_valid_login_is_refused(string user) =>
        Assert.Equal(AnswerCode.NotAllowed, Open(new GateStage(), user).Code);

    [Theory]
    [InlineData("10.0.0.9", false, true)]
    [InlineData("10.0.0.9", true, false)]
    [InlineData("127.0.0.1", true, true)]
    public void Without_users_only_a_local_client_may_copy_znodes_with_ACLs(string host, bool hasAcl, bool isAllowed)
    {
        var stage = new TypedStage();
        if (hasAcl)
            ProtectRoot(stage[1]);
        var backup = new BackupClient(stage.Network.Open(host + ":1").Connect, stage[1].Address);
        stage.Network.Until(() => !backup.IsWaiting);
        backup.Send(BackupFrame.Complete, 0, 0);
        stage.Network.Until(() => !backup.IsWaiting);
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, backup.Code);
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, FreezeRoot(stage, backup));
    }

    [Theory]
    [InlineData(GateStage.Admin, true)]
    [InlineData("", false)]
    public void With_users_only_a_login_bypasses_ACLs(string user, bool isAllowed)
    {
        var stage = new GateStage();
        stage.Users.With(IUsers.Anyone, Proof.None, ("", Right.Read | Right.Manage));
        ProtectRoot(stage.Stage[1]);
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, FreezeRoot(stage.Stage, Open(stage, user)));
    }

    private static AnswerCode? FreezeRoot(TypedStage stage, BackupClient backup)
    {
        backup.Send(BackupFrame.FreezeRoot, 1);
        stage.Network.Until(() => !backup.IsWaiting);
        return backup.Code;
    }

    private static BackupClient Open(GateStage stage, string user)
    {
        var client = new BackupClient(stage.Stage.Network.Open("backup:1").Connect, stage.Stage[1].Address) { User = user };
        stage.Until(() => !client.IsWaiting);
        return client;
    }

    private static void ProtectRoot(TypedMember member)
    {
        ByteWriter request = new(),
            transaction = new();
        TreeRequests.Begin(request, new byte[sizeof(int)]);
        TreeRequests.SetAcl(request, "/"u8);
        TreeRequests.Acls(request, 1);
        TreeRequests.Acl(request, TreePerms.All, "digest"u8, "owner:hash"u8);
        TreeRequests.SetAclEnd(request, -1);
        member.Machine.Prepare(new PrepareContext(1_000, 1, 0, 4096), request.Written, transaction);
        member.Machine.Apply(new ApplyContext(1_000, 1_000, 0, 1, false), transaction.Written, member.Face, new ByteWriter());
        Assert.True(member.Machine.Tree.HasCustomAccessLists);
    }
}
