using System.Text;
using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>A caller's waiter for one lock, from request to release. It reports its results to the checkers.</summary>
internal sealed class SimLockRequest(ServedWorld world, TypedClient client, LockUser user, int line)
    : Waiter(PrimitiveKind.Lock, BytesOf(line))
{
    private readonly long _asked = world.Schedule.NowMicros;
    private Holding? _holding;

    /// <summary>How long the user holds the lock once it is granted.</summary>
    public long HoldMicros { get; init; }

    /// <summary>Whether the client considers the lock held, by its own clock.</summary>
    public bool IsHeld => State == WaiterState.Held && client.Now.Micros < client.Core.LostAt;

    public static byte[] BytesOf(int line) => Encoding.UTF8.GetBytes(ServedPlan.LockNames[line]);

    public override string ToString() => $"{State} for lock {line}";

    public void Release()
    {
        Forget();
        client.TraceLine($"leaves line {line}: {State}");
        client.Core.Waiters.Leave(this);
    }

    public void Vanish() => Forget();

    protected internal override void OnGranted()
    {
        _holding = new Holding(client.Number, Entry, Token, () => IsHeld);
        client.TraceLine($"holds lock {line}: {_holding}");
        world.Holders.Granted(line, _holding);
        user.Granted(this);
    }

    protected internal override void OnEnded(WaitFailure end, string reason)
    {
        client.TraceLine($"is not given lock {line}: {end} {reason}");
        if (end == WaitFailure.Invalid)
            throw new BreachException("AnswersFit", $"the request of client {client.Number} for lock {line} was refused: {reason}");
        if (end == WaitFailure.Taken && WaitDeadline == 0)
            world.WaitQueues.OnTaken(line, _asked, world.Schedule.NowMicros);
        if (State == WaiterState.Out && JoinNumber != 0 && end != WaitFailure.Closed)
            world.WaitQueues.Refused(Entry);
        user.Over(this);
    }

    protected internal override void OnLost()
    {
        client.TraceLine($"has lost lock {line}");
        world.Stats.LocksLost++;
        Forget();
        user.Over(this);
    }

    protected internal override void OnUnavailable(string reason)
    {
        client.TraceLine($"gives up on lock {line}: {reason}");
        world.Stats.Unavailable++;
        user.Over(this);
    }

    /// <summary>Checks a release that a member has confirmed, as opposed to one caused by a lost session.</summary>
    protected internal override void OnLeft()
    {
        if (client.Core.LostAt != Instant.Never)
            world.WaitQueues.OnLeft(line, Entry);
    }

    private SimWaiterId Entry => new(client.Core.SessionId, JoinNumber);

    private void Forget()
    {
        if (_holding is not null)
            world.Holders.Over(line, _holding);
        _holding = null;
    }
}

/// <summary>A query for the holder of a lock.</summary>
internal sealed class HolderQuery(ServedWorld world, int line)
    : Query(PrimitiveKind.Lock, SimLockRequest.BytesOf(line), (byte)WaitQueueOperation.Holders)
{
    private readonly long _asked = world.Schedule.NowMicros;

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        if (code != AnswerCode.Done)
            throw new BreachException("AnswersFit", $"the query for the holder of lock {line} was answered {code}: {rest.Text()}");
        int count = rest.Int32();
        var entry = count == 0 ? default : WaiterEntry.Read(ref rest);
        if (!rest.Ok || count > 1)
            throw new BreachException("AnswersFit", $"{count} holders of lock {line}");
        world.Stats.Looks++;
        world.WaitQueues.OnHolder(line, count == 0 ? null : new SimWaiterId(entry.Session, entry.Number), _asked, world.Schedule.NowMicros);
    }

    protected internal override void OnUnavailable(string reason) => world.Stats.Unavailable++;
}
