using Quorate.Primitives.Groups;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>Sends commands to the group catalog in a root partition with two replicas.</summary>
internal sealed class TestCatalog(IViewRules? views = null, RowStoreLimits? limits = null)
{
    public Partition Root { get; } =
        new(new PartitionStateMachine(views: views, limits: limits), new PartitionStateMachine(views: views, limits: limits));

    public CatalogHead Head => CatalogRows.Head(Root.Leader.Store.RowsOf(PrimitiveKind.Groups, "groups"u8));

    public GroupRow Group(string name) => All.Single(g => g.Name == name);

    public List<GroupRow> All => CatalogRows.All(Root.Leader.Store.RowsOf(PrimitiveKind.Groups, "groups"u8));

    /// <summary>Gets a configuration of three voters whose directory ids equal their member ids.</summary>
    public static ClusterConfiguration Three { get; } =
        new(Enumerable.Range(1, 3).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, $"host{i}:1")));

    public Answer Send(GroupOperation operation, Action<ByteWriter> arguments)
    {
        Answer? answer = null;
        Root.Send(1, PrimitiveKind.Groups, GroupRow.CatalogName, (byte)operation, arguments, a => answer = a);
        Root.Settle();
        return answer!;
    }

    public Answer Create(
        string name,
        string protocol = "raft",
        int partitions = 1,
        int replicas = 0,
        string storage = GroupRow.Disk,
        bool isAsynchronous = false,
        params Label[] labels
    ) => Send(GroupOperation.Create, w =>
        {
            w.Text(name);
            w.Text(protocol);
            w.Int32(partitions);
            w.Int32(replicas);
            w.Text(storage);
            w.Bool(isAsynchronous);
            if (labels.Length > 0)
                Labels.Write(w, labels);
        });

    public Answer Delete(string name) => Send(GroupOperation.Delete, w => w.Text(name));

    /// <summary>Offers partitions for a group, or records why none can be offered.</summary>
    /// <param name="name">The name of the group.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="version">The expected version of the group's row, or null for the current one.</param>
    /// <param name="why">The reason, if there are no partitions.</param>
    /// <param name="held">A number above all partitions that members hold and the catalog does not know.</param>
    public Answer Offer(string name, int partitions, long? version = null, string why = "", int held = 0) => Send(GroupOperation.Offer, w =>
        {
            w.Text(name);
            w.Int64(version ?? Group(name).Version);
            w.Int32(partitions);
            for (int i = 0; i < partitions; i++)
                w.Sized(Three.Encode());
            if (partitions == 0)
                w.Text(why);
            else
                w.Int32(held);
        });

    public Answer Ready(int partition, byte member, ulong? directory = null) =>
        Send(GroupOperation.Ready, w => WriteMember(w, partition, member, directory));

    public Answer Over(int partition, byte member, uint epoch, ulong? directory = null) => Send(GroupOperation.Over, w =>
        {
            WriteMember(w, partition, member, directory);
            w.UInt32(epoch);
        });

    public Answer Forget(string name, long? version = null) => Send(GroupOperation.Forget, w =>
        {
            w.Text(name);
            w.Int64(version ?? Group(name).Version);
        });

    /// <summary>Creates a group and brings it into service.</summary>
    public GroupRow Begin(string name, int partitions = 1, string protocol = "raft", string storage = GroupRow.Disk)
    {
        Assert.Equal(AnswerCode.Done, Create(name, protocol, partitions, storage: storage).Code);
        Assert.Equal(AnswerCode.Done, Offer(name, partitions).Code);
        foreach (var p in Group(name).Partitions)
            for (byte m = 1; m <= 3; m++)
                Assert.Equal(AnswerCode.Done, Ready(p.Number, m).Code);
        Assert.Equal(GroupState.Listed, Group(name).State);
        return Group(name);
    }

    private static void WriteMember(ByteWriter w, int partition, byte member, ulong? directory)
    {
        w.Int32(partition);
        w.Byte(member);
        w.UInt64(directory ?? member);
    }
}
