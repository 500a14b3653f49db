using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>
/// An administrator that breaks locks, often with an outdated token, and ends typed and ZooKeeper sessions (sessions.md §9). The other
/// checkers verify exclusion and recovery.
/// </summary>
internal sealed class LockBreaker(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private Prng _prng = new(seed);

    public long ActsAt { get; private set; }
    public bool Done => ActsAt == Instant.Never;

    public override string ToString() => "breaks locks";

    public void Finish() => ActsAt = Instant.Never;

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = now.Micros + 1 + _prng.Below(300_000);
        if (!world.Loaded || !client.Core.IsServed || world.Leader() is not { Machine.Store.Level: >= Since.Revocations } leader)
            return;
        int line = (int)_prng.Below(ServedPlan.Locks);
        var sessions = leader.Member.Sessions.Table.Sessions;
        if (_prng.Chance(0.7) && world.Holders.TokensOf(line) is [.., var token])
            client.Core.Commands.Submit(new RevokeCommand(ServedPlan.LockNames[line], token, Count));
        else if (sessions.Count > 0)
            client.Core.Commands.Submit(new RevokeCommand(sessions[(int)_prng.Below(sessions.Count)].Id, Count));
    }

    private void Count(AnswerCode code)
    {
        client.TraceLine($"its revocation is answered: {code}");
        if (code != AnswerCode.Done)
            return;
        world.Stats.Revocations++;
        if (!Done)
            ActsAt = client.Now.Micros + 1 + _prng.Below(4_000_000);
    }
}
