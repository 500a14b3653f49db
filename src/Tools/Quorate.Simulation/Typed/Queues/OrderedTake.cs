using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A worker's waiter in a queue with ordering keys, and the item that it received.</summary>
internal sealed class OrderedTake(
    ServedWorld world,
    TypedClient client,
    byte[] name,
    TakeTerms terms,
    Action<OrderedTake> granted,
    Action<OrderedTake> ended
) : Waiter(PrimitiveKind.WorkQueue, name)
{
    private (long Id, long Value) _taken;
    private Holding? _holding;
    private bool _hasFailed;

    public long Id => _taken.Id;
    public OrderedItem? Item { get; private set; }

    public void Release(bool hasFailed)
    {
        _hasFailed = hasFailed;
        Forget();
        client.Core.Waiters.Leave(this);
    }

    /// <summary>Records that the work has stopped, so that the key's next item may run.</summary>
    public void Forget()
    {
        if (Item is not null)
            world.Work.Order.Over(Item, _holding!);
    }

    protected internal override void WriteJoin(ByteWriter into, string client)
    {
        default(FenceMark).Write(into);
        terms.Write(into);
    }

    protected internal override void WriteLeave(ByteWriter into, long number)
    {
        into.Int64(number);
        into.Bool(_hasFailed);
    }

    protected internal override void ReadEntry(long token, ref ByteReader rest)
    {
        var taken = TakenItem.ReadAfterToken(token, ref rest);
        _taken = (taken.Id, DataRows.Number(taken.Value));
    }

    /// <inheritdoc cref="SimTakeRequest.OnGranted"/>
    protected internal override void OnGranted()
    {
        if (IsLate)
            client.TraceLine($"hears late of ordered item {_taken.Value}");
        else
            Deliver();
        granted(this);
    }

    protected internal override void OnEnded(WaitFailure end, string reason)
    {
        if (end == WaitFailure.Invalid)
            throw new BreachException("AnswersFit", $"client {client.Number} may not take an item: {reason}");
        ended(this);
    }

    protected internal override void OnLost()
    {
        world.Stats.LocksLost++;
        Forget();
        ended(this);
    }

    protected internal override void OnUnavailable(string reason) => ended(this);

    private void Deliver()
    {
        _holding = new Holding(client.Number, new SimWaiterId(client.Core.SessionId, JoinNumber), Token, () =>
            State == WaiterState.Held && client.Now.Micros < Math.Min(client.Core.LostAt, HeldUntil)
        );
        client.TraceLine($"has ordered item {_taken.Value}: {_holding}");
        Item = world.Work.Order.Given(_taken.Value, _taken.Id, _holding, world.Schedule.NowMicros);
    }
}
