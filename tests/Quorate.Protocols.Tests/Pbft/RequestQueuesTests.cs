using Quorate.Protocols.Pbft;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>AA §4: a queue for each origin, drained in turn.</summary>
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

    /// <summary>A batch of one, ordered and executed at once.</summary>
    private ulong Next()
    {
        var taken = Assert.Single(_queues.Take(1));
        _queues.Execute(taken.Id, ++_slot, 0);
        return taken.Origin;
    }

    [Fact]
    public void Whoever_asks_one_thing_at_a_time_does_not_pass_whoever_has_much()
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

    /// <summary>1 Two members have much waiting, three clients ask one thing each, and primaries change after every slot. 2 Each begins where the last one ended: after five slots everybody was served.</summary>
    [Fact]
    public void Primaries_that_take_turns_serve_everybody_in_turn()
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
