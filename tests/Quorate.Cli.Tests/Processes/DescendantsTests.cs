using System.Diagnostics;
using Quorate.Cli.Locking;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Tests how the guard of a lock decides that it has killed all processes.</summary>
[Trait("Platform", "Linux")]
public class DescendantsTests
{
    [Fact]
    public void A_killed_process_that_disappears_right_after_a_search_is_not_reported_as_a_survivor()
    {
        using var process = Process.Start("sleep", "90");
        Assert.Empty(new FoundTwice(process).Kill());
        Assert.True(process.HasExited);
    }

    /// <summary>Finds a process twice, the second time just before it is reaped.</summary>
    private sealed class FoundTwice(Process process) : Descendants
    {
        private int _searches;

        public override IReadOnlyList<int> Find()
        {
            if (++_searches == 2)
                process.WaitForExit();
            return _searches <= 2 ? [process.Id] : [];
        }
    }
}
