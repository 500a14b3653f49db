using Quorate.Protocols.CasPaxos;
using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Cas;

/// <summary>
/// A register client. It retries an unanswered request at another member with the same sequence number, or records its outcome as unknown.
/// </summary>
internal sealed class CasClient(CasWorld world, int number, ulong seed)
{
    private const long TimeoutMicros = 400_000;
    private const int MaxTries = 8;
    private readonly long[] _versions = new long[world.Plan.Keys];
    private Prng _turns = new(seed),
        _prng; // each turn has its own generator, so that skipping a turn does not affect the others
    private int _incarnations,
        _target,
        _turn,
        _finalKey = -1,
        _tries;
    private long _asking,
        _sequence;
    private bool _finalRead;

    /// <summary>Whether the final writes and reads have completed.</summary>
    public bool Done { get; private set; }

    private int Identity => number + _incarnations * 1000;

    public void Begin()
    {
        _prng = new Prng(_turns.Next());
        world.Schedule.After(_prng.Below(world.Plan.ThinkMicros) + 1, Next);
    }

    /// <summary>Writes and reads each key, retrying until that succeeds, and then stops.</summary>
    public void Finish() => _finalKey = 0;

    private void Next()
    {
        if (Done)
            return;
        if (_finalKey >= world.Plan.Keys)
        {
            Done = true;
            return;
        }
        _prng = new Prng(_turns.Next());
        if (_target == 0 || !world.Plan.Steady && _prng.Chance(0.5))
            _target = AnyNode();
        bool final = _finalKey >= 0;
        if (!final && !world.Asks(number, ++_turn))
        {
            ScheduleNext();
            return;
        }
        int key = final ? _finalKey : (int)_prng.Below(world.Plan.Keys);
        int kind = final
            ? _finalRead
                ? RegisterVersionModel.Read
                : RegisterVersionModel.Write
            : _prng.Chance(0.35)
                ? RegisterVersionModel.Read
                : _prng.Chance(world.Plan.Deletes)
                    ? RegisterVersionModel.Delete
                    : RegisterVersionModel.Write;
        long version =
            kind == RegisterVersionModel.Read || final || _prng.Chance(0.6) || (kind == RegisterVersionModel.Delete && _versions[key] == 0)
                ? -1
                : _versions[key];
        var operation = new Operation
        {
            Client = Identity,
            Key = key,
            Kind = kind,
            Input = kind == RegisterVersionModel.Write ? world.NextValue() : 0,
            Input2 = version,
            Called = world.NextOrder(),
        };
        _tries = 0;
        _sequence++;
        Ask(operation, ChangeOf(operation));
    }

    private RegisterChange ChangeOf(Operation o)
    {
        var kind = (o.Kind, o.Input2) switch
        {
            (RegisterVersionModel.Read, _) => ChangeKind.Read,
            (RegisterVersionModel.Write, < 0) => ChangeKind.Write,
            (RegisterVersionModel.Write, _) => ChangeKind.WriteIf,
            (_, < 0) => ChangeKind.Delete,
            _ => ChangeKind.DeleteIf,
        };
        var value = Payload.Empty;
        if (o.Kind == RegisterVersionModel.Write)
        {
            byte[] bytes = new byte[8 + world.Plan.ValueBytes];
            System.Buffers.Binary.BinaryPrimitives.WriteInt64LittleEndian(bytes, o.Input);
            value = Payload.Of(bytes);
        }
        return new RegisterChange(
            kind,
            "k" + o.Key,
            value,
            Math.Max(0, o.Input2),
            world.Plan.Retries ? (ulong)number : 0,
            world.Plan.Retries ? _sequence : 0
        );
    }

    private void Ask(Operation operation, RegisterChange change)
    {
        long asking = ++_asking;
        _tries++;
        world.Trace.Timeline?.Begins(
            "c" + number,
            Picture.TimelineSpanKind.Operation,
            world.Schedule.NowMicros,
            $"{change.Kind} {change.Key} at n{_target}, try {_tries}:"
        );
        var request = new CasRequest(change, (answer, result) =>
            world.Schedule.After(30 + _prng.Below(100), () => Answered(asking, operation, change, answer, result))
        );
        int target = _target;
        world.Schedule.After(30 + _prng.Below(100), () => world.NodeAt(target)?.Ask(request));
        world.Schedule.After(TimeoutMicros, () =>
        {
            if (asking == _asking)
                Unanswered(operation, change);
        });
    }

    private void Answered(long asking, Operation operation, RegisterChange change, AnswerKind answer, RegisterResult? result)
    {
        if (asking != _asking)
            return;
        world.Trace.Timeline?.Ends(
            "c" + number,
            Picture.TimelineSpanKind.Operation,
            world.Schedule.NowMicros,
            answer == AnswerKind.Value ? $"{result!.Outcome}, version {result.Version}"
                : answer == AnswerKind.Unknown ? "unknown"
                : "refused"
        );
        // A refusal had no effect, but the outcome of an earlier attempt remains unknown.
        if (answer == AnswerKind.Unknown || (answer != AnswerKind.Value && _tries > 1))
        {
            Unanswered(operation, change);
            return;
        }
        _asking++;
        if (answer != AnswerKind.Value)
        {
            _target = AnyNode();
            ScheduleNext();
            return;
        }
        bool writes = result!.Outcome == RegisterOutcome.Done && operation.Kind != RegisterVersionModel.Read;
        long value = result.Value.Length >= 8 ? System.Buffers.Binary.BinaryPrimitives.ReadInt64LittleEndian(result.Value.Span) : 0;
        operation.Output = writes ? 1 : RegisterVersionModel.Saw(value);
        operation.Output2 = result.Version;
        operation.Returned = world.NextOrder();
        _versions[operation.Key] = operation.Kind == RegisterVersionModel.Delete && writes ? 0 : result.Version;
        world.Record(operation);
        if (_finalKey >= 0)
        {
            if (_finalRead)
                _finalKey++;
            _finalRead = !_finalRead;
        }
        ScheduleNext();
    }

    private void Unanswered(Operation operation, RegisterChange change)
    {
        _target = AnyNode();
        world.Trace.Timeline?.Ends("c" + number, Picture.TimelineSpanKind.Operation, world.Schedule.NowMicros, "unknown: no answer");
        if (world.Plan.Retries && _tries < MaxTries)
        {
            Ask(operation, change);
            return;
        }
        _asking++;
        world.Record(operation);
        _incarnations++;
        ScheduleNext();
    }

    private int AnyNode() => 1 + (int)_prng.Below(world.Plan.Members + world.Plan.Spares);

    private void ScheduleNext() => world.Schedule.After(1 + _prng.Below(world.Plan.ThinkMicros), Next);
}
