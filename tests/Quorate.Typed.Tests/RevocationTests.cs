using System.Text;
using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Access;
using Quorate.Typed.Tests.Budgets;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests revoking and listing sessions over the wire (sessions.md §9).</summary>
public class RevocationTests
{
    private static void End(RawClient admin, long number, long session, int partition = 0) =>
        admin.Command(number, 0, PrimitiveKind.Sessions, $"{new SessionId(session, partition)}", (byte)SessionOperation.End, _ => { });

    [Fact]
    public void A_write_and_a_close_behind_a_pending_revocation_have_no_effect()
    {
        var cluster = new TypedCluster(3);
        var client = cluster.Connect(cluster.Leader);
        End(client, 1, client.Session);
        client.Join(2);
        client.Bye();
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(1));
        cluster.Network.Run(500);
        Assert.NotNull(client.Ended);
        Assert.All(cluster.Members, m => Assert.True(m.Member.Sessions.Table.IsRevoked(client.Session)));
        Assert.Equal(1, cluster.Leader.Machine.Store.LastNumberOf(client.Session));
    }

    [Fact]
    public void The_id_of_another_partition_is_refused()
    {
        var client = new TypedCluster().Connect();
        End(client, 1, client.Session, partition: 7);
        Assert.Contains("does not belong to this partition", client.AwaitRefused().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_may_run_an_older_release_prevents_a_revocation()
    {
        var cluster = new TypedCluster(3);
        cluster.Follower.Kill();
        cluster.Network.Run(1_000);
        var client = cluster.Connect(cluster.Leader);
        End(client, 1, client.Session);
        Assert.Contains("may run an older release", client.AwaitRefused().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Neither_full_memory_nor_a_full_disk_refuses_a_revocation()
    {
        var cluster = new BudgetCluster(MemoryLimits.Mebibyte);
        var holder = cluster.Exhaust();
        var admin = cluster.Connect();
        End(admin, 1, holder.Session);
        Assert.Equal(AnswerCode.Done, admin.AwaitAnswer(1));
        foreach (var code in new[] { SessionOperation.End, SessionOperation.Break })
            Assert.False(CapacityRules.NeedsDiskSpace(new(RequestPath.Command, PrimitiveKind.Sessions, "a"u8, (byte)code, [])));
    }

    [Fact]
    public void Ten_thousand_sessions_are_listed_in_pages_without_their_passwords()
    {
        var cluster = new GateCluster();
        var admin = cluster.Typed(GateCluster.Admin);
        var table = cluster.Cluster[1].Member.Sessions.Table;
        var password = new UInt128(0x5A5A5A5A5A5A5A5A, 0x5A5A5A5A5A5A5A5A);
        var added = Enumerable.Range(0, 10_000).Select(i => table.Add((byte)(1 + i % 200), int.MaxValue, password, default).Id).ToList();
        Outcome List(long from, int max) =>
            admin.Ask(PrimitiveKind.Sessions, new SessionId(from, 0).ToString(), (byte)SessionOperation.List, w => w.Int32(max));

        var listed = new List<long> { 0 };
        for (bool hasMore = true; hasMore; )
        {
            byte[] page = List(listed[^1] + 1, SessionLimits.SessionsPerPage).Rest;
            Assert.Equal(-1, page.AsSpan().IndexOf("ZZZZ"u8));
            var r = new ByteReader(page);
            while (r.Bool())
                listed.Add(SessionRecord.Read(ref r).Id);
            hasMore = r.Bool();
        }
        Assert.Empty(added.Except(listed));
        Assert.Equal(listed.Distinct().OrderBy(id => (ulong)id), listed);
        Assert.Equal(AnswerCode.Invalid, List(0, SessionLimits.SessionsPerPage + 1).Code);
    }

    [Theory, Trait("Tier", "Slow")]
    [InlineData(SessionLimits.ResourcesPerPage, 0, 1)]
    [InlineData(SessionLimits.ResourcesPerPage + 1, 0, 2)]
    [InlineData(3, SessionLimits.PageBytes, 3)]
    [FullData(100_000, 0, 100)]
    public void Ephemeral_nodes_are_listed_once_in_bounded_pages(int nodes, int padding, int pages)
    {
        var machine = new PartitionStateMachine();
        for (int i = 1; i <= nodes; i++)
            CreateEphemeral(machine, i, $"/{i}{new string('x', padding)}");
        var paths = new HashSet<string>();
        var page = new ResourcePage([], []);
        for (int i = 1; i <= pages; i++)
        {
            page = new SessionResources(machine).List(1, page.Next);
            Assert.All(page.Items, item => Assert.True(paths.Add(item.Name) && item.Name.Length <= SessionLimits.KeyBytes));
            Assert.Equal(i < pages, page.Next.Length > 0);
        }
        Assert.Equal(nodes, paths.Count);
    }

    /// <summary>Seven nodes share each zxid, as those of one multi do.</summary>
    private static void CreateEphemeral(PartitionStateMachine machine, int sequence, string path)
    {
        ByteWriter request = new(128),
            transaction = new(128);
        TreeRequests.Begin(request, []);
        TreeRequests.Create(request, TreeOp.Create, Encoding.UTF8.GetBytes(path), [], dataIsNull: false);
        TreeRequests.Acls(request, 1);
        TreeRequests.Acl(request, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(request, flags: 1);
        machine.Prepare(new PrepareContext(sequence, 1, 0, Limits.MaxEntryBytes), request.Written, transaction);
        machine.Apply(new ApplyContext(sequence, 1 + sequence / 7, 0, 1, false), transaction.Written, new NoEvents(), request);
        machine.ReleasePending(sequence);
    }

    private sealed class NoEvents : IApplySink
    {
        public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }
    }
}
