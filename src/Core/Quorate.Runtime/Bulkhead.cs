using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>
/// Confines the failures of one partition of a group (partitions.md §5). An exception closes that partition at this member, and all other
/// partitions continue. The failure is kept as text, because the flight recorder cannot capture exception objects.
/// </summary>
internal sealed class Bulkhead(int partition, MemberStore store, Mesh mesh, IFrontendFactory frontends)
{
    /// <summary>Gets the partition's signal. A failure raises it, so that the partition is closed in the same turn.</summary>
    public WorkSignal Signal { get; } = new();

    /// <summary>Gets a short description of the first failure. Once it is set, the partition does no more work.</summary>
    public string? Failure { get; private set; }

    /// <summary>Gets the complete exception, including its stack trace.</summary>
    public string FailureDetails { get; private set; } = "";

    /// <summary>
    /// Records a failure of the partition. It is meant for exception filters, and returns false if the failure must stop the member. That
    /// includes a failure in the middle of a journal write, because the open batch holds the promises of other partitions.
    /// </summary>
    public bool TryContain(Exception broken)
    {
        if (store.Journal.IsHalfGathered || broken is OutOfMemoryException)
            return false;
        frontends.OnBroken(partition, broken);
        mesh.CancelUnended();
        Signal.Raise();
#if MUTANTS
        if (Mutants.On(Mutant.BrokenGoesOn))
            return true;
#endif
        if (Failure is null)
        {
            Failure = Describe(broken);
            FailureDetails = broken.ToString();
        }
        return true;
    }

    /// <summary>Describes a violated invariant by its name, and any other exception by its type and origin.</summary>
    private static string Describe(Exception broken)
    {
        if (broken is InvariantException rule)
            return $"the rule {rule.Name} is broken ({rule.Message[(rule.Name.Length + 2)..]})";
        string where = broken.StackTrace?.Split('\n')[0].Trim() ?? "";
        return $"{broken.GetType().Name} {where}: {broken.Message.ReplaceLineEndings(" ")}";
    }
}
