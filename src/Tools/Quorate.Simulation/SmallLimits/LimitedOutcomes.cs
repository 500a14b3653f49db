using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.SmallLimits;

/// <summary>
/// Makes the root forget outcomes and aborts of transactions (transactions.md §5), and checks OneOutcome: a committed transaction is never
/// reported as aborted, and an aborted one is never committed.
/// </summary>
internal sealed class LimitedOutcomes(ScriptedCaller caller, DrawnLimits limits)
{
    private long _lastNumber;

    public CallResult Begin() => caller.Do(0, TransactionOperation.Begin, static _ => { });

    public TransactionId NewId(CallResult begun) => new(new ByteReader(begun.Rest).Int64(), ++_lastNumber);

    public CallResult Decide(TransactionId id, bool keepsOutcome, params int[] partitions) => caller.Do(0, TransactionOperation.Decide, w =>
        {
            id.Write(w);
            w.Bool(keepsOutcome);
            w.Int32(partitions.Length);
            foreach (int partition in partitions)
                w.Int32(partition);
            w.Int32(0); // no part in the root
        });

    public IEnumerable<Step> Exceed() => OutliveOutcome().Concat(ExceedAborts());

    private IEnumerable<Step> OutliveOutcome()
    {
        var begun = Begin();
        yield return begun.IsOver;
        if (!begun.IsDone)
            yield break;
        var id = NewId(begun);
        var answer = Decide(id, keepsOutcome: true);
        yield return answer.IsOver;
        if (!answer.IsDone)
            yield break;
        while (answer.Code != AnswerCode.No)
        {
            yield return caller.Pause(limits.Space.OutcomeMillis * 1_000 / 4);
            yield return (answer = Ask(id)).IsOver;
        }
        if (!new ByteReader(answer.Rest).Bool())
            throw new BreachException("OneOutcome", $"{id} was committed and is reported as aborted");
        limits.Reach(LimitKinds.OutcomeMillis);
    }

    private IEnumerable<Step> ExceedAborts()
    {
        var begun = Begin();
        yield return begun.IsOver;
        if (!begun.IsDone)
            yield break;
        long session = caller.CoreOf(0).SessionId;
        var ids = Enumerable.Range(0, limits.Space.AbortsPerSession + 1).Select(_ => NewId(begun)).ToList();
        var aborts = ids.ConvertAll(Ask);
        yield return ScriptedCaller.All(aborts);
        var (aborted, unused) = (Decide(ids[0], keepsOutcome: false), Decide(NewId(begun), keepsOutcome: false));
        yield return ScriptedCaller.All([aborted, unused]);
        if (aborted.IsDone && aborts[0].Code == AnswerCode.No)
            throw new BreachException("OneOutcome", $"{ids[0]} is decided after its abort");
        if (unused.Code == AnswerCode.No && session == caller.CoreOf(0).SessionId)
            limits.Reach(LimitKinds.AbortsPerSession);
    }

    private CallResult Ask(TransactionId id) => caller.Do(0, TransactionOperation.Ask, w =>
        {
            id.Write(w);
            w.Int64(0); // the lowest version: a missing outcome counts as forgotten once the root has dropped any
        });
}
