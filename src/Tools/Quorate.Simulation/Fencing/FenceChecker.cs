using Quorate.Wire;

namespace Quorate.Simulation.Fencing;

/// <summary>
/// Checks the promises of primitives.md §4 against what clients are told.
/// <code>
/// RightfulHolderPasses    A request under a grant that is still held when the answer arrives is neither fenced nor rejected.
/// StaleHolderRefused      A request fails if a higher token of its lock had passed in the same partition before it was sent.
/// </code>
/// </summary>
internal sealed class FenceChecker
{
    private readonly Dictionary<(SimLock Lock, int Partition), long> _highestPassed = [];

    public int RightfulPassed { get; private set; }

    /// <summary>Gets the number of stale requests that were correctly fenced.</summary>
    public int StaleRefused { get; private set; }

    public int NeverIssued { get; private set; }

    /// <summary>
    /// Records that a request is sent, and returns the callback that checks its answer. The group of <paramref name="fence"/> has the
    /// catalog's spelling, and <paramref name="grant"/> is null for a made-up token.
    /// </summary>
    public Action<AnswerCode?, string> Sent(SimLock fence, int partition, long token, FenceClient.Grant? grant)
    {
        long passedBefore = _highestPassed.GetValueOrDefault((fence, partition));
        return (code, reason) =>
        {
            string request = $"token 0x{token:x} of {fence} in partition {partition}";
            if (code is AnswerCode.Fenced or AnswerCode.Invalid && grant is { IsHeld: true })
                throw new BreachException("RightfulHolderPasses", $"{request} is held and was answered {code} {reason}");
            if (code == AnswerCode.Invalid && grant is not null)
                throw new BreachException("RightfulHolderPasses", $"{request} was issued and was rejected: {reason}");
            if (code == AnswerCode.Done && token < passedBefore)
                throw new BreachException("StaleHolderRefused", $"{request} passed after 0x{passedBefore:x}");
            Count(code, isStale: token < passedBefore, isHeld: grant is { IsHeld: true });
            if (code == AnswerCode.Done)
                _highestPassed[(fence, partition)] = Math.Max(token, _highestPassed.GetValueOrDefault((fence, partition)));
        };
    }

    private void Count(AnswerCode? code, bool isStale, bool isHeld)
    {
        if (code == AnswerCode.Done && isHeld)
            RightfulPassed++;
        else if (code == AnswerCode.Fenced && isStale)
            StaleRefused++;
        else if (code == AnswerCode.Invalid)
            NeverIssued++;
    }
}
