using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A caller that performs one operation at a time and waits for each until it completes or times out.</summary>
internal abstract class Worker(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private Prng _prng = new(seed);
    private bool _waits;

    public long ActsAt { get; private set; }
    public bool Done => IsFinishing && !_waits && HasFinished;

    protected ServedWorld World => world;
    protected TypedClient Client => client;
    protected WorkChecker Work => world.Work;
    protected ref Prng Random => ref _prng;

    /// <summary>Whether the faults have ended, so that only the final requests remain.</summary>
    protected bool IsFinishing { get; private set; }
    protected abstract bool HasFinished { get; }

    public override string ToString() => $"{GetType().Name} {(Done ? "is done" : _waits ? "waits" : "thinks")}";

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = Instant.Never;
        if (_waits)
        {
            OnTimeout();
            return;
        }
        if (Done)
            return;
        if (IsFinishing)
            SendFinalRequest();
        else if (world.Loaded && client.Draw() is { } own)
        {
            _prng = own;
            Ask();
        }
        if (!_waits)
            Think();
    }

    public void Finish()
    {
        IsFinishing = true;
        ActsAt = client.Now.Micros;
    }

    public virtual void Vanish() { }

    /// <summary>Sends a random request.</summary>
    protected abstract void Ask();

    protected abstract void SendFinalRequest();

    /// <summary>
    /// Called when the timeout of <see cref="Wait"/> expires or the faults end. Commands and queries keep waiting for their outcome.
    /// </summary>
    protected virtual void OnTimeout() { }

    /// <summary>Sends no other request until <see cref="Over"/> is called.</summary>
    protected void Wait(long timeoutMicros = Instant.Never)
    {
        _waits = true;
        ActsAt = timeoutMicros == Instant.Never ? Instant.Never : client.Now.Micros + 1 + timeoutMicros;
    }

    protected void Over()
    {
        _waits = false;
        Think();
    }

    protected CallbackCommand Do(PrimitiveKind kind, byte[] name, byte operation, Action<ByteWriter> arguments, CommandCallback callback)
    {
        Wait();
        var command = new CallbackCommand(kind, name, operation, arguments, AndThink(callback)) { WaitsIndefinitely = WaitsIndefinitely };
        client.Core.Commands.Submit(command);
        return command;
    }

    protected void Look(PrimitiveKind kind, byte[] name, byte operation, Action<ByteWriter> arguments, CommandCallback callback)
    {
        Wait();
        client.Core.Queries.Submit(
            new CallbackQuery(kind, name, operation, arguments, AndThink(callback)) { WaitsIndefinitely = WaitsIndefinitely }
        );
    }

    protected bool WaitsIndefinitely => IsFinishing || _prng.Chance(0.5);

    private CommandCallback AndThink(CommandCallback callback) =>
        (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
        {
            Over();
            callback(outcome, code, ref rest);
        };

    private void Think() =>
        ActsAt = Done ? Instant.Never : client.Now.Micros + 1 + _prng.Below(IsFinishing ? 2_000 : world.Plan.ThinkMicros);
}
