using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

public sealed class LargeWelcomeTests
{
    [Theory, InlineData(2, true), InlineData(3, false)]
    public void A_session_resumes_although_its_unconfirmed_responses_exceed_one_log_entry(int responses, bool isServed)
    {
        var harness = new CoreHarness();

        harness.Connect(0, [.. Enumerable.Range(1, responses).Select(static number => ((long)number, new byte[TypedFrames.MaxBytes]))]);

        Assert.Equal(isServed, harness.Core.IsServed);
    }
}
