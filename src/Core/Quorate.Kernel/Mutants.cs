using System.Diagnostics;

namespace Quorate.Kernel;

/// <summary>
/// Plants the bug (<see cref="Mutant"/>) that is selected on the current thread. Bugs exist only in a build with -p:Mutants=true. In other
/// builds, the compiler removes every call to this class together with its arguments and lambdas.
/// </summary>
/// <remarks>
/// A planted bug takes one line, at the place of the rule that it violates:
/// <code>
/// Mutants.Swap(Mutant.VoteReplyUngated, ref after, Ticket.None); // a wrong value or condition
/// Mutants.Swap(Mutant.LearnerRefusesVotes, ref granted, false, when: !S.SelfVotes);
/// Mutants.Run(Mutant.TimerResetByRefusedVote, () => ArmElection(), when: !granted); // an additional step
/// </code>
/// The arguments are evaluated even if the bug is not selected, so they must not have side effects, draw random numbers or throw. Compute
/// such a value in the action of <c>Run</c>. Only a bug that needs its own state or control flow tests <c>Mutants.On</c> inside
/// <c>#if MUTANTS</c>. The directive must enclose whole statements or members.
/// </remarks>
internal static class Mutants
{
    /// <summary>Replaces the right value with the wrong one if the bug is selected and the condition holds.</summary>
    [Conditional("MUTANTS")]
    public static void Swap<T>(Mutant mutant, ref T right, T wrong, bool when = true)
    {
#if MUTANTS
        if (when && On(mutant))
            right = wrong;
#endif
    }

    /// <summary>Runs the action if the bug is selected and the condition holds.</summary>
    [Conditional("MUTANTS")]
    public static void Run(Mutant mutant, Action action, bool when = true)
    {
#if MUTANTS
        if (when && On(mutant))
            action();
#endif
    }

#if MUTANTS
    [ThreadStatic]
    private static Mutant t_planted;

    public static Mutant Planted
    {
        get => t_planted;
        set => t_planted = value;
    }

    public static bool On(Mutant mutant) => t_planted == mutant;

    [ThreadStatic]
    private static bool t_isByzantine;

    /// <summary>
    /// Gets or sets whether the member on this thread behaves maliciously toward clients and peers. This is not a bug, but a fault that a
    /// PBFT group must tolerate.
    /// </summary>
    public static bool IsByzantine
    {
        get => t_isByzantine;
        set => t_isByzantine = value;
    }
#endif
}
