using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Backup;

/// <summary>Tests which clients may take a backup (backup.md §5).</summary>
public class BackupAccessTests
{
    [Theory]
    [InlineData("", "", true)]
    [InlineData("a/", "", false)]
    [InlineData("", "a/", false)]
    public void A_backup_needs_read_and_manage_on_all_names_and_is_audited(string reads, string manages, bool isAllowed)
    {
        var cluster = new GateCluster();
        cluster.Users.With("ops", Proof.Password, (reads, Right.Read | Right.Write | Right.Hold), (manages, Right.Manage));
        var backup = Open(cluster, "ops");
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, backup.Code);
        var line = Assert.Single(cluster.Audit.Lines);
        Assert.Equal(("ops", "backup", isAllowed), (line.Who, line.What, line.Outcome == IAudit.Done));
        cluster.Users.Remove("ops");
        cluster.Cluster.Network.Until(() => backup.IsClosed, 100);
    }

    [Theory]
    [InlineData("")]
    [InlineData("stranger")]
    public void A_client_without_a_valid_login_is_refused(string user) =>
        Assert.Equal(AnswerCode.NotAllowed, Open(new GateCluster(), user).Code);

    [Theory]
    [InlineData("10.0.0.9", false, true)]
    [InlineData("10.0.0.9", true, false)]
    [InlineData("127.0.0.1", true, true)]
    public void Without_users_only_a_local_client_may_copy_znodes_with_ACLs(string host, bool hasAcl, bool isAllowed)
    {
        var cluster = new TypedCluster();
        if (hasAcl)
            ProtectRoot(cluster[1]);
        var backup = new BackupClient(cluster.Network.Open(host + ":1").Connect, cluster[1].Address);
        cluster.Network.Until(() => !backup.IsWaiting);
        backup.Send(BackupFrame.Complete, 0, 0);
        cluster.Network.Until(() => !backup.IsWaiting);
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, backup.Code);
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, FreezeRoot(cluster, backup));
    }

    [Theory]
    [InlineData(GateCluster.Admin, true)]
    [InlineData("", false)]
    public void With_users_only_a_login_bypasses_ACLs(string user, bool isAllowed)
    {
        var cluster = new GateCluster();
        cluster.Users.With(IUsers.Anyone, Proof.None, ("", Right.Read | Right.Manage));
        ProtectRoot(cluster.Cluster[1]);
        Assert.Equal(isAllowed ? AnswerCode.Done : AnswerCode.NotAllowed, FreezeRoot(cluster.Cluster, Open(cluster, user)));
    }

    private static AnswerCode? FreezeRoot(TypedCluster cluster, BackupClient backup)
    {
        backup.Send(BackupFrame.FreezeRoot, 1);
        cluster.Network.Until(() => !backup.IsWaiting);
        return backup.Code;
    }

    private static BackupClient Open(GateCluster cluster, string user)
    {
        var client = new BackupClient(cluster.Cluster.Network.Open("backup:1").Connect, cluster.Cluster[1].Address) { User = user };
        cluster.Until(() => !client.IsWaiting);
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
        member.Machine.Apply(new ApplyContext(1_000, 1_000, 0, 1, false), transaction.Written, member.Frontend, new ByteWriter());
        Assert.True(member.Machine.Tree.HasCustomAccessLists);
    }
}
