#if MUTANTS
using Xunit.Sdk;

namespace Quorate.TestKit;

/// <summary>
/// Plants a bug and checks that a test detects it. The bug is planted only on the calling thread, so the test must be synchronous.
/// </summary>
/// <remarks>
/// By default, a failed assertion or a violated invariant counts as a detection. Any other exception propagates, because it shows that the
/// bug broke the test instead of being detected by it. Pass <c>isDetection</c> to choose which exceptions count.
/// </remarks>
public static class PlantedBug
{
    private static readonly bool s_isFullRun = Environment.GetEnvironmentVariable("QUORATE_FULL") == "1";

    /// <summary>Asserts that the test passes without the bug and fails with it.</summary>
    /// <returns>The failure that the bug caused.</returns>
    public static Exception AssertCaught(Mutant bug, Action test, Predicate<Exception>? isDetection = null)
    {
        With(Mutant.None, test);
        return RequireFailure(bug, test, isDetection);
    }

    /// <summary>Asserts that the test passes without the bug and throws <typeparamref name="TException"/> with it.</summary>
    /// <returns>The failure that the bug caused.</returns>
    public static TException AssertCaught<TException>(Mutant bug, Action test)
        where TException : Exception => (TException)AssertCaught(bug, test, static e => e is TException);

    /// <summary>
    /// Asserts that the test fails with the bug. Use it for a test that also runs as an ordinary test, because only <c>./test --full</c>
    /// repeats it here without the bug.
    /// </summary>
    /// <returns>The failure that the bug caused.</returns>
    public static Exception AssertFails(Mutant bug, Action test, Predicate<Exception>? isDetection = null) =>
        s_isFullRun ? AssertCaught(bug, test, isDetection) : RequireFailure(bug, test, isDetection);

    /// <summary>
    /// Asserts that the simulation has a seed that fails with the bug and passes without it. The search starts at a seed that is known to
    /// catch the bug, and tries the following seeds in case a change to the simulation has altered that run.
    /// </summary>
    /// <returns>The seed that caught the bug, which is the one to record, and the failure.</returns>
    public static (ulong Seed, Exception Failure) AssertCaughtFromSeed(
        Mutant bug,
        ulong recordedSeed,
        int maxSeeds,
        Action<ulong> simulate,
        Predicate<Exception>? isDetection = null
    )
    {
        var found = FirstFailure(bug, recordedSeed, maxSeeds, simulate, isDetection);
        With(Mutant.None, () => simulate(found.Seed));
        return found;
    }

    /// <summary>
    /// Searches like <see cref="AssertCaughtFromSeed"/>, but runs the recorded seed without the bug only in <c>./test --full</c>. Use it for
    /// a slow simulation, and assert which invariant was violated.
    /// </summary>
    /// <returns>The seed that caught the bug, which is the one to record, and the failure.</returns>
    public static (ulong Seed, Exception Failure) AssertFailsFromSeed(
        Mutant bug,
        ulong recordedSeed,
        int maxSeeds,
        Action<ulong> simulate,
        Predicate<Exception>? isDetection = null
    )
    {
        var found = FirstFailure(bug, recordedSeed, maxSeeds, simulate, isDetection);
        if (s_isFullRun || found.Seed != recordedSeed)
            With(Mutant.None, () => simulate(found.Seed));
        return found;
    }

    /// <summary>Runs the action with the bug planted, and then restores the previous selection.</summary>
    public static void With(Mutant bug, Action action)
    {
        var previous = Mutants.Planted;
        Mutants.Planted = bug;
        try
        {
            action();
        }
        finally
        {
            Mutants.Planted = previous;
        }
    }

    /// <summary>Returns what the function computes with the bug planted, and then restores the previous selection.</summary>
    public static T With<T>(Mutant bug, Func<T> function)
    {
        T result = default!;
        With(bug, new Action(() => result = function()));
        return result;
    }

    /// <summary>Returns whether the exception is a failed assertion or a violated invariant, which is the default for detections.</summary>
    public static bool IsFailedCheck(Exception exception) => exception is XunitException or InvariantException;

    private static Exception RequireFailure(Mutant bug, Action test, Predicate<Exception>? isDetection) =>
        FailureWith(bug, test, isDetection) ?? throw FailException.ForFailure($"The test passed although {bug} was planted.");

    private static (ulong Seed, Exception Failure) FirstFailure(
        Mutant bug,
        ulong firstSeed,
        int maxSeeds,
        Action<ulong> simulate,
        Predicate<Exception>? isDetection
    )
    {
        for (ulong seed = firstSeed; seed < firstSeed + (ulong)maxSeeds; seed++)
            if (FailureWith(bug, () => simulate(seed), isDetection) is { } failure)
                return (seed, failure);
        throw FailException.ForFailure($"None of the {maxSeeds} seeds from {firstSeed} on caught {bug}.");
    }

    private static Exception? FailureWith(Mutant bug, Action test, Predicate<Exception>? isDetection)
    {
        try
        {
            With(bug, test);
            return null;
        }
        catch (Exception failure) when ((isDetection ?? IsFailedCheck)(failure))
        {
            return failure;
        }
    }
}
#endif
