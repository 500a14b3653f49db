using System.Text;
using Quorate.Cli.Tests.Restore;
using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Cli.Tests.Export;

/// <summary>A transaction across partitions whose steps a test sends one by one. Each part sets a key of a map, and adds a queue item.</summary>
internal sealed class OpenTransaction(ConnectedClient client, long number)
{
    private readonly List<(int Number, PartitionClient Client)> _prepared = [];
    private TransactionId _id;

    /// <summary>Gets the name of the maps and queues that only this transaction writes.</summary>
    public string Name => $"transaction-{number}";

    public bool IsCommitted { get; private set; }

    private PartitionClient Root => client.DefaultGroup.PartitionOf("any");

    /// <summary>Prepares a part in each group. A renewed part stays prepared until it is finished.</summary>
    public async Task PrepareAsync(IEnumerable<string> groups, bool renews)
    {
        _id = new(BitConverter.ToInt64((await SampleData.SendAsync(Root, TransactionOperation.Begin, static _ => { }))!), number);
        foreach (string group in groups)
        {
            var row = (await new ConnectedGroups(client).GetAsync(group, default))!;
            int slot = GroupRow.SlotOf(Encoding.UTF8.GetBytes(Name));
            var partition = ((ConnectedGroup)client.GetGroup(group)).PartitionAt(slot);
            Assert.NotNull(await SampleData.SendAsync(partition, TransactionOperation.Prepare, w =>
                {
                    _id.Write(w);
                    w.Bool(false);
                    WriteParts(partition, w);
                }));
            _prepared.Add((row.Partitions[GroupRow.PartitionOf(slot, row.PartitionCount)].Number, partition));
            if (renews)
                await SendAsync(partition, TransactionOperation.Renew, static w => w.Int32(TransactionLog.MaxRenewalMillis));
        }
    }

    /// <summary>Commits in the root, with a part of its own there, unless the members have aborted the transaction meanwhile.</summary>
    public async Task DecideAsync() => IsCommitted = await SendAsync(Root, TransactionOperation.Decide, w =>
            {
                w.Bool(false);
                w.Int32(_prepared.Count);
                foreach (var (partition, _) in _prepared)
                    w.Int32(partition);
                WriteParts(Root, w);
            }) is not null;

    public async Task FinishAsync(int parts = int.MaxValue)
    {
        foreach (var (_, partition) in _prepared.Take(parts))
            await SendAsync(partition, TransactionOperation.Finish, w => w.Bool(IsCommitted));
    }

    private Task<byte[]?> SendAsync(PartitionClient partition, TransactionOperation operation, Action<ByteWriter> rest) =>
        SampleData.SendAsync(partition, operation, w =>
        {
            _id.Write(w);
            rest(w);
        });

    /// <summary>The key equals the name, so it is in the partition of the queue even if the group is partitioned by key.</summary>
    private void WriteParts(PartitionClient partition, ByteWriter into)
    {
        byte[] name = Encoding.UTF8.GetBytes(Name);
        ByteWriter change = new(),
            item = new();
        default(FenceMark).Write(change);
        new DataRows(partition, PrimitiveKind.Map, Name).WriteChange(
            new DataChange
            {
                Action = DataAction.Set,
                Key = name,
                Value = "1"u8,
            },
            change
        );
        default(FenceMark).Write(item);
        item.Byte((byte)QueuePart.Items);
        item.Int64(0);
        item.Sized("2"u8);
        into.Int32(2);
        Write(PrimitiveKind.Map, (byte)DataOperation.Change, change);
        Write(PrimitiveKind.WorkQueue, (byte)QueueOperation.Add, item);

        void Write(PrimitiveKind kind, byte operation, ByteWriter arguments) =>
            new TransactionPart
            {
                Kind = kind,
                Name = name,
                Operation = operation,
                Arguments = arguments.Written,
            }.Write(into);
    }
}
