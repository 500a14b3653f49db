using Quorate.Protocols.Pbft;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Tests AA §4: each origin has a queue, and the queues are drained in turn.</summary>
public class RequestQueuesTests
{
    private readonly RequestQueues _queues = new();
    private long _number,
        _slot;

    private void Add(ulong origin)
    {
        byte[] body = BitConverter.GetBytes(++_number);
        Assert.True(_queues.Add(new Envelope(EnvelopeKind.Request, origin, Digest.Of(body), body), 0, long.MaxValue));
    }

    /// <summary>Orders and executes a batch of one request, and returns its origin.</summary>
    private ulong Next()
    {
        var taken = Assert.Single(_queues.Take(1));
        _queues.Execute(taken.Id, ++_slot, 0);
        return taken.Origin;
    }

    [Fact]
    public void Origins_with_single_requests_do_not_starve_one_with_a_backlog()
    {
        for (int i = 0; i < 20; i++)
            Add(1);
        for (ulong client = 2; client <= 4; client++)
            Add(client);
        var order = new List<ulong>();
        for (int i = 0; i < 16; i++)
        {
            ulong served = Next();
            order.Add(served);
            if (served != 1)
                Add(served);
        }
        Assert.Equal(Enumerable.Repeat<ulong[]>([1, 2, 3, 4], 4).SelectMany(static o => o), order);
    }

    /// <summary>
    /// Two members have many waiting requests, three clients have one each, and the primary changes after every slot. Each primary
    /// continues where the previous one stopped, so all origins are served after five slots.
    /// </summary>
    [Fact]
    public void Rotating_primaries_serve_every_origin_in_turn()
    {
        var members = new RequestQueues[4];
        for (int m = 0; m < members.Length; m++)
        {
            members[m] = new RequestQueues();
            long number = 0;
            foreach (ulong origin in new ulong[] { 1, 1, 1, 1, 2, 2, 2, 2, 3, 4, 5 })
            {
                byte[] body = BitConverter.GetBytes(++number);
                Assert.True(members[m].Add(new Envelope(EnvelopeKind.Request, origin, Digest.Of(body), body), 0, long.MaxValue));
            }
        }
        var served = new HashSet<ulong>();
        for (int slot = 1; slot <= 5; slot++)
        {
            var primary = members[slot % members.Length];
            primary.BeginView(0);
            var batch = new Batch(0, [.. primary.Take(1)]);
            served.Add(batch.Envelopes[0].Origin);
            foreach (var m in members)
            {
                m.Assign(batch);
                m.Execute(batch.Envelopes[0].Id, slot, 0);
            }
        }
        Assert.Equal(5, served.Count);
    }
}
