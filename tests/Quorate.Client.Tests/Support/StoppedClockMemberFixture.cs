using Quorate.Primitives;

namespace Quorate.Client.Tests.Support;

/// <summary>Runs a member whose running time does not advance, so that no reservation expires, however busy the machine is.</summary>
public sealed class StoppedClockMemberFixture() : KeyedMemberFixture(new StoppedClock())
{
    private sealed class StoppedClock : ITestClock
    {
        public long? RunningMillis => 0;

        public bool SkipsRetryDelay(long session, long token) => false;
    }
}
