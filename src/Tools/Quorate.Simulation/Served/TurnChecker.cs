using Quorate.Runtime.Replica;

namespace Quorate.Simulation.Served;

/// <summary>Checks TurnsBounded (turns.md §1). Simulated entries are small, so the steps are smaller than <see cref="Limits.StepWork"/>.</summary>
internal static class TurnChecker
{
    private const int WorkPerEntryByte = 24;
    private const int MinRowBytes = 32;
    private const int RestoredSliceWork = (SnapshotRestore.WorkPerByte + Work.Change / MinRowBytes) * LogCompactor.SliceBytes;

    /// <param name="connections">The connections that the turn has read. Accepting them and answering their pings never waits.</param>
    public static void Check(int member, TurnMeter meter, int entryBytes, int connections)
    {
        long entryStep = WorkPerEntryByte * (long)entryBytes;
        Require("in a turn", meter.Spent, meter.Budget, entryStep + RestoredSliceWork + connections * Work.Connection);
        Require("on requests", meter.SpentOn(TurnActivity.Requests), meter.Share, entryStep);
        Require("on applying", meter.SpentOn(TurnActivity.Applying), meter.Share, meter.Share + meter.Slice + entryStep);
        Require("on preparing", meter.SpentOn(TurnActivity.Preparing), meter.Share, entryStep);
        Require("on watchers", meter.SpentOn(TurnActivity.Notifying), meter.Share, Work.Send + entryBytes);

        void Require(string what, long spent, long budget, long step)
        {
            if (spent > budget + Math.Min(step, Limits.StepWork))
                throw new BreachException("TurnsBounded", $"n{member} spent {spent} {what}, with a budget of {budget} and steps of {step}");
        }
    }
}
