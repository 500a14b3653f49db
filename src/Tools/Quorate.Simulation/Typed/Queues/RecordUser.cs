using System.Buffers.Binary;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>
/// A caller that appends to a log, publishes to a topic and reads the log from the beginning. It must see the whole log at the end.
/// </summary>
internal sealed class RecordUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    public static readonly byte[] Name = "news"u8.ToArray();

    private int _next;

    protected override bool HasFinished => _next == 3;

    protected override void Ask()
    {
        if (Random.Chance(0.2))
            Read(_ => { });
        else
            Append(Random.Chance(0.5) ? PrimitiveKind.Log : PrimitiveKind.Topic, _ => { });
    }

    protected override void SendFinalRequest()
    {
        void Then(bool done) => _next += done ? 1 : 0;
        if (_next == 0)
            Append(PrimitiveKind.Log, Then);
        else if (_next == 1)
            Append(PrimitiveKind.Topic, Then);
        else
            Read(Then);
    }

    private void Append(PrimitiveKind kind, Action<bool> then)
    {
        var checker = kind == PrimitiveKind.Log ? Work.Log : Work.Topic;
        var asked = checker.Ask(World.NextValue(), World.NextOrder());
        Do(
            kind,
            Name,
            (byte)RecordOperation.Append,
            w =>
            {
                default(FenceMark).Write(w);
                w.Sized(DataRows.Bytes(asked.Value));
            },
            (Outcome outcome, AnswerCode _, ref ByteReader rest) =>
            {
                asked.IsNever = outcome == Outcome.Never;
                if (outcome == Outcome.Answered)
                {
                    checker.Told(asked, rest.Int64(), World.NextOrder());
                    Work.Stats.Records++;
                }
                then(outcome == Outcome.Answered);
            }
        );
    }

    private void Read(Action<bool> then) => ReadOn([], [1], Work.Log.LastTold, then);

    private void ReadOn(List<long> positions, byte[] first, long told, Action<bool> then) =>
        Look(
            PrimitiveKind.Log,
            Name,
            (byte)DataOperation.Read,
            w =>
            {
                default(FenceMark).Write(w);
                w.Sized(first);
                w.Sized([2]);
                w.Bool(false);
                w.Bool(true);
                w.Int32(1 + (int)Random.Below(200));
            },
            (Outcome outcome, AnswerCode _, ref ByteReader rest) =>
            {
                if (outcome != Outcome.Answered)
                {
                    then(false);
                    return;
                }
                for (int left = rest.Int32(); left > 0; left--)
                {
                    var key = rest.Sized();
                    first = [.. key, 0];
                    positions.Add(BinaryPrimitives.ReadInt64BigEndian(key[1..]));
                    rest.Int64();
                    Work.Log.Seen(positions[^1], DataRows.Number(rest.Sized()[sizeof(long)..]));
                }
                if (rest.Bool())
                    ReadOn(positions, first, told, then);
                else
                {
                    Work.Log.SeenAll(positions, told);
                    then(true);
                }
            }
        );
}
