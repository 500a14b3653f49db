using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Certified;

/// <summary>The places at which a turn may interrupt <see cref="CertifiedWork"/>.</summary>
internal enum Pause
{
    /// <summary>The applied index counts commands that the state still lacks, so no client may see it.</summary>
    WithinSlot,
    BetweenSlots,
}

/// <summary>Runs work on the certified state over several turns (turns.md §4). Nothing else changes the state meanwhile.</summary>
internal sealed class CertifiedWork(SessionHost sessions)
{
    private IEnumerator<Pause>? _steps;

    public IApplyObserver? Observer { get; set; }

    public bool IsRunning => _steps is not null;

    public void Start(IEnumerable<Pause> steps)
    {
        Invariant.That(!IsRunning, "ApplyInOrder", "work on the state began within other work");
        _steps = steps.GetEnumerator();
        Continue();
    }

    public void Continue()
    {
        var (meter, slices) = (sessions.Meter, sessions.Applier.Slices);
        slices.IsWithinSlot = false;
        for (long began = meter.Total; _steps is not null && meter.Total - began <= meter.Slice; )
        {
            if (sessions.IsBusy)
                sessions.Continue();
            else if (!_steps.MoveNext())
                _steps = null;
            if (!sessions.IsBusy)
                Observer?.OnCommandApplied();
        }
        bool isWithinSlot = _steps?.Current == Pause.WithinSlot;
        Mutants.Swap(Mutant.PartialSlotVisible, ref isWithinSlot, false);
        slices.IsWithinSlot = isWithinSlot;
    }

    /// <summary>Forgets the work, because a snapshot replaces the state.</summary>
    public void Abandon() => _steps = null;
}
