using static Quorate.Runtime.LifecycleInput;
using static Quorate.Runtime.StopStage;

namespace Quorate.Runtime.Tests;

/// <summary>Tests every pair of stage and input, and every way in which an instance ends (joining.md §6).</summary>
public class MemberLifecycleTests
{
    /// <summary>The stage after each input, in the order of <see cref="LifecycleInput"/>.</summary>
    private static readonly Dictionary<StopStage, StopStage[]> s_transitions = new()
    {
        [None] = [Draining, Released, None, None, None, None, None],
        [Draining] = [Draining, Released, Draining, Draining, Draining, Draining, Draining],
        [Released] = [Released, Released, Released, Released, Released, Closed, Finished],
        [Closed] = [Closed, Closed, Closed, Closed, Closed, Closed, Finished],
        [Finished] = [Finished, Finished, Finished, Finished, Finished, Finished, Finished],
    };

    private static readonly LifecycleInput[] s_path = [StopBegan, ApplicationEnded, ClientsClosed, BackupEnded];

    [Fact]
    public void Every_input_has_its_effect_in_every_stage()
    {
        foreach (var stage in Enum.GetValues<StopStage>())
        foreach (var input in Enum.GetValues<LifecycleInput>())
        {
            var lifecycle = In(stage);

            lifecycle.Accept(input);

            var expected = s_transitions[stage][(int)input];
            Assert.Equal(
                (expected, expected >= Released, input == DiskWillNotReturn, input == Suspend),
                (lifecycle.Stage, lifecycle.MustEnd, lifecycle.IsForGood, lifecycle.IsSuspended)
            );
            Assert.Equal(stage != None || input == StopBegan, lifecycle.HasDrained);
        }
    }

    [Fact]
    public void A_suspension_can_end_in_every_stage()
    {
        foreach (var lifecycle in Enum.GetValues<StopStage>().Select(In))
        {
            lifecycle.Accept(Suspend);
            lifecycle.Accept(Resume);
            Assert.False(lifecycle.IsSuspended);
        }
    }

    [Fact]
    public void An_exception_fails_the_process_in_every_stage()
    {
        var thrown = new InvalidOperationException();
        Assert.All(Enum.GetValues<StopStage>(), stage => Assert.Equal(new(false, thrown), In(stage).End(thrown)));
    }

    /// <param name="before">The result before the application has ended.</param>
    [Theory]
    [InlineData(true, null, "again", "exit")]
    [InlineData(true, nameof(StopReason.Removed), "again", "exit")]
    [InlineData(true, nameof(StopReason.OlderCopy), "again", "exit")]
    [InlineData(true, nameof(StopReason.DiskFailed), "fail", "fail")]
    [InlineData(true, nameof(StopReason.RequestLimitTooLow), "fail", "fail")]
    [InlineData(false, null, "exit", "exit")]
    [InlineData(false, nameof(StopReason.OlderCopy), "fail", "fail")]
    [InlineData(false, nameof(StopReason.OlderCopyWithKey), "fail", "fail")]
    [InlineData(false, nameof(StopReason.DiskFailed), "fail", "fail")]
    [InlineData(false, nameof(StopReason.RequestLimitTooLow), "fail", "fail")]
    public void The_end_of_a_member_has_its_result_in_every_stage(bool joins, string? reason, string before, string after)
    {
        var forced = reason is null ? null : new ForcedStop(Enum.Parse<StopReason>(reason), "");
        Assert.Equal(
            [before, before, after, after, after],
            Enum.GetValues<StopStage>().Select(stage => Describe(MemberLifecycle.Decide(stage, joins, forced, null)))
        );
    }

    [Fact]
    public void An_unfinished_departure_fails_the_process() =>
        Assert.Equal("late", Assert.IsType<TimeoutException>(MemberLifecycle.Decide(Released, true, null, "late").Failure).Message);

    [Fact]
    public void The_stages_keep_their_numbers_on_the_wire() =>
        Assert.Equal([0, 1, 2, 3, 4], new[] { None, Draining, Released, Closed, Finished }.Select(static stage => (int)stage));

    private static string Describe(LifecycleResult result) =>
        result.StartsAgain ? "again"
        : result.Failure is null ? "exit"
        : "fail";

    private static MemberLifecycle In(StopStage stage)
    {
        var lifecycle = new MemberLifecycle();
        Array.ForEach(s_path[..(int)stage], lifecycle.Accept);
        return lifecycle;
    }
}
