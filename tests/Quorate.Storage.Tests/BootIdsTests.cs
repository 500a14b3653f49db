namespace Quorate.Storage.Tests;

public sealed class BootIdsTests
{
    [Fact]
    public void Setting_the_clock_is_no_reboot() => Assert.True(BootIds.AreSame(BootIds.Of("10:00", "A"), BootIds.Of("12:00", "A")));

    [Fact]
    public void A_reboot_within_the_minute_is_noticed() =>
        Assert.False(BootIds.AreSame(BootIds.Of("10:00", "A"), BootIds.Of("10:00", "B")));

    [Theory, InlineData("10:00", true), InlineData("09:00", false), InlineData("", false)]
    public void An_id_of_an_earlier_release_is_compared_by_its_time(string recorded, bool isSame) =>
        Assert.Equal(isSame, BootIds.AreSame(recorded, BootIds.Of("10:00", "A")));
}
