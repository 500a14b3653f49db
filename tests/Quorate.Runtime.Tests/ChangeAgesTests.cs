using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Tests;

public class ChangeAgesTests
{
    [Fact]
    public void An_age_is_never_too_high_and_a_week_of_changes_takes_little_memory()
    {
        const long Step = 1_000,
            Changes = 7 * 24 * 3_600;
        var ages = new ChangeAges();
        for (long zxid = 1; zxid <= Changes; zxid++)
            ages.Observe(zxid, zxid * Step);
        var restored = ChangeAges.Decode(ages.Encode(directory: 7), directory: 7);
        for (long zxid = 1; zxid <= Changes; zxid += 97)
        {
            long age = (Changes - zxid) * Step;
            Assert.InRange(ages.AgeOf(zxid), age - age / 256, age);
            Assert.Equal(ages.AgeOf(zxid), restored.AgeOf(zxid));
        }
        Assert.Equal(0, ages.AgeOf(Changes + 1));
        Assert.InRange(ages.Count, 1, 6_000);
    }

    [Fact]
    public void Saved_ages_are_ignored_if_they_are_damaged_or_belong_to_another_directory()
    {
        var ages = new ChangeAges();
        ages.Observe(1, 1);
        byte[] saved = ages.Encode(directory: 7);
        Assert.Equal(1, ChangeAges.Decode(saved, directory: 7).Count);
        Assert.Equal(0, ChangeAges.Decode(saved, directory: 8).Count);
        saved[^1]++;
        for (int length = 0; length <= saved.Length; length++)
            Assert.Equal(0, ChangeAges.Decode(saved.AsSpan(0, length), directory: 7).Count);
    }
}
