using Quorate.Primitives.Groups;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>The catalogue in a partition of two members, and those who use it.</summary>
internal sealed class CatalogueGround(IViewRules? views = null, RowStoreLimits? limits = null)
{
    public Partition Root { get; } =
        new(new PartitionStateMachine(views: views, limits: limits), new PartitionStateMachine(views: views, limits: limits));

    public CatalogHead Head => CatalogRows.Head(Root.Leader.Store.RowsOf(PrimitiveKind.Groups, "groups"u8));

    public GroupRow Group(string name) => All.Single(g => g.Name == name);

    public List<GroupRow> All => CatalogRows.All(Root.Leader.Store.RowsOf(PrimitiveKind.Groups, "groups"u8));

    /// <summary>Three voters, whose directories are their numbers.</summary>
    public static ClusterConfiguration Three { get; } =
        new(Enumerable.Range(1, 3).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, $"host{i}:1")));

    public Answer Say(GroupOperation operation, Action<ByteWriter> arguments)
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
    ) => Say(GroupOperation.Create, w =>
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

    public Answer Delete(string name) => Say(GroupOperation.Delete, w => w.Text(name));

    /// <param name="name">To which group.</param>
    /// <param name="partitions">So many.</param>
    /// <param name="version">Of its row; null: the present one.</param>
    /// <param name="why">When there are none.</param>
    /// <param name="held">Above all numbers that members hold and the catalogue does not know.</param>
    public Answer Offer(string name, int partitions, long? version = null, string why = "", int held = 0) => Say(GroupOperation.Offer, w =>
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
        Say(GroupOperation.Ready, w => WriteMember(w, partition, member, directory));

    public Answer Over(int partition, byte member, uint epoch, ulong? directory = null) => Say(GroupOperation.Over, w =>
        {
            WriteMember(w, partition, member, directory);
            w.UInt32(epoch);
        });

    public Answer Forget(string name, long? version = null) => Say(GroupOperation.Forget, w =>
        {
            w.Text(name);
            w.Int64(version ?? Group(name).Version);
        });

    /// <summary>A group that serves.</summary>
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
