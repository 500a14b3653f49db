namespace Quorate.Client;

/// <summary>The clock of a test, for the client's rules that must agree with the times to live at the members (testing.md §2).</summary>
internal interface IClientTestClock
{
    /// <summary>Gets the test's time, or null while the test uses the real time.</summary>
    DateTimeOffset? Now { get; }

    /// <summary>Ends a grant when the test's time has advanced by this much, and before the members learn of that.</summary>
    void Limit(ItemWaiter waiter, TimeSpan duration);
}
