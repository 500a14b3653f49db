using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Atomic;

/// <summary>
/// A simulated database that holds one member's part of each transaction and runs independently of that member. It processes requests in
/// order, each after a delay. Unprepared work is lost with the connection; prepared work stays until the outcome arrives.
/// </summary>
internal sealed class CommitResource(CommitWorld world, CommitNode node, ulong seed)
{
    private const long WorkMicros = 3_000_000;

    private readonly SortedDictionary<TransactionId, Part> _held = [];
    private readonly List<QueuedRequest> _asked = [];
    private Prng _prng = new(seed);
    private long _busyUntil;

    /// <summary>The database's part of one transaction.</summary>
    private readonly record struct Part(bool Prepared, ResourceReply Vote, long Since);

    /// <summary>A queued request and the member incarnation that sent it.</summary>
    private sealed record QueuedRequest(int Incarnation, ResourceMessage? Word);

    public int Held => _held.Count;

    /// <summary>A client has done its work here, and it will vote so.</summary>
    public void Work(TransactionId id, ResourceReply vote) => _held.Add(id, new Part(false, vote, world.Schedule.NowMicros));

    /// <summary>A word of the member; null: it wants to hear what is prepared.</summary>
    public void Ask(ResourceMessage? word)
    {
        var request = new QueuedRequest(node.Incarnation, word);
        _asked.Add(request);
        _busyUntil = Math.Max(_busyUntil, world.Schedule.NowMicros) + 1 + _prng.Below(world.Plan.ResourceMicros);
        world.Schedule.At(_busyUntil, () => Do(request));
    }

    /// <summary>The member is gone. Of what it asked any first part is still done, at its own time, and nobody hears so.</summary>
    public void Disconnect()
    {
        int done = (int)_prng.Below(_asked.Count + 1);
        _asked.RemoveRange(done, _asked.Count - done);
        Undo(p => !_asked.Exists(a => a.Word is { Command: ResourceCommand.Prepare } w && w.Id == p.Key));
    }

    /// <summary>It waits for no vote for ever: until then it may abort alone (§2.3).</summary>
    public void Scan() => Undo(p => p.Value.Since + WorkMicros < world.Schedule.NowMicros);

    private void Undo(Func<KeyValuePair<TransactionId, Part>, bool> which)
    {
        foreach (var part in _held.Where(p => !p.Value.Prepared && which(p)).ToArray()) End(part.Key, false);
    }

    private void Do(QueuedRequest request)
    {
        if (!_asked.Remove(request)) return;
        if (request.Word is not { } word)
        {
            foreach (var (id, _) in _held.Where(p => p.Value.Prepared).ToArray()) Respond(request, ResourceReply.Holds, id);
            return;
        }
        bool held = _held.TryGetValue(word.Id, out var part);
        var says = word.Command switch
        {
            ResourceCommand.Prepare => Vote(word.Id, held, part),
            ResourceCommand.Commit => !held || End(word.Id, true) ? ResourceReply.Done : default,
            _ => held && End(word.Id, false) ? ResourceReply.Undone : ResourceReply.NothingHere,
        };
        Respond(request, says, word.Id);
    }

    private ResourceReply Vote(TransactionId id, bool held, in Part part)
    {
        if (!held) return ResourceReply.NothingHere;
        world.Global.Voted(node.Self, id, part.Vote);
        if (part.Vote == ResourceReply.Yes && !part.Prepared) _held[id] = part with { Prepared = true, Since = world.Schedule.NowMicros };
        else if (part.Vote == ResourceReply.No) End(id, false);
        else if (part.Vote == ResourceReply.ReadOnly) _held.Remove(id);
        return part.Vote;
    }

    private bool End(TransactionId id, bool commits)
    {
        _held.Remove(id, out var part);
        double held = (world.Schedule.NowMicros - part.Since) / 1000.0;
        if (part.Prepared) node.Log($"{id} {(commits ? "committed" : "undone")}, {held:0.0} ms after it was prepared");
        world.Global.Ended(node.Self, id, commits);
        return true;
    }

    private void Respond(QueuedRequest request, ResourceReply says, TransactionId id)
    {
        if (request.Incarnation == node.Incarnation) node.Notify(ResourceMessage.Of(says, id));
    }
}
