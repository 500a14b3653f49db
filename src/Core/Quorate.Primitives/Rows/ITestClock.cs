namespace Quorate.Primitives;

/// <summary>The clock that all members of an in-memory cluster share (testing.md §2). Only a leader's functions may depend on it.</summary>
internal interface ITestClock
{
    /// <summary>Gets the running time, or null while the test uses the real time.</summary>
    long? RunningMillis { get; }

    /// <summary>Determines whether an injected fault has ended the attempt at a work item with this session and token.</summary>
    bool SkipsRetryDelay(long session, long token);
}
