using Quorate.Commands;

namespace Quorate.Cli.Locking;

/// <summary>The processes that this process has started, directly or indirectly.</summary>
internal abstract class Descendants
{
    /// <summary>Gets whether <see cref="Find"/> must be called regularly, because it misses an orphan that it has never seen.</summary>
    public virtual bool NeedsSampling => false;

    /// <summary>Gets how many descendants had exited at the last search, without having been reaped.</summary>
    protected int Exited { get; set; }

    /// <summary>Returns the IDs of those that are running, parents first.</summary>
    public abstract IReadOnlyList<int> Find();

    /// <summary>Makes a child known that has just been started.</summary>
    public virtual void Add(int process) { }

    /// <summary>Sends a signal to all of them, and returns their number.</summary>
    public int Send(int signal) => Find().Count(process => Signals.Send(process, signal));

    /// <summary>Kills all of them, including those that they start in the meantime, and waits until they have exited.</summary>
    /// <returns>The processes that this user is not allowed to kill.</returns>
    public IReadOnlyList<int> Kill()
    {
        // A process can start a child and exit during a search, so the searches end only when one has the same result as the last.
        for (IReadOnlyList<int>? previous = null; ; Thread.Sleep(1))
        {
            KillNewest();
            int exited = Exited;
            var found = Find();
            int[] refused = [.. found.Where(static process => !Signals.Send(process, Signals.Kill))];
            if (refused.Length == found.Count && exited == Exited && previous?.SequenceEqual(found) == true)
                return refused;

            // A process that was killed can be found once more, and then be gone before the next signal. That is not a refusal.
            previous = refused.Length == found.Count ? found : null;
        }
    }

    /// <summary>Kills processes that have just started, and that may pass their work on to a child sooner than a search ends.</summary>
    protected virtual void KillNewest() { }
}
