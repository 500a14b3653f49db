using System.Text;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Queries the holders of a wait queue, oldest first.</summary>
internal sealed class HoldersQuery(PartitionClient client, PrimitiveKind kind, string name)
    : AwaitedQuery<IReadOnlyList<Holder>>(client, kind, Encoding.UTF8.GetBytes(name), (byte)WaitQueueOperation.Holders)
{
    protected override IReadOnlyList<Holder>? Read(ref ByteReader reply)
    {
        var holders = new List<Holder>();
        for (int left = reply.Count(1); left > 0 && reply.Ok; left--)
        {
            var entry = WaiterEntry.Read(ref reply);
            var since = DateTimeOffset.FromUnixTimeMilliseconds(entry.SinceMillis);
            holders.Add(new Holder(Encoding.UTF8.GetString(entry.Description), entry.Token, since));
        }
        return reply.Ok ? holders : null;
    }

    protected override string DescribeRefusal(string reason) => $"Cannot get the holders of \"{name}\": {RefusalTexts.Reword(reason)}";
}
