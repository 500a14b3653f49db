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
        var restored = ChangeAges.Decode(ages.Encode(owner: 7), owner: 7);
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
    public void A_merge_takes_the_higher_age_of_each_applied_change()
    {
        var (own, peer) = (new ChangeAges(), new ChangeAges());
        peer.Observe(10, 0);
        peer.Observe(20, 90_000);
        peer.Observe(long.MaxValue, 95_000);
        peer.Observe(0, 100_000);
        own.Observe(20, 1_000);
        own.Merge(ChangeAges.Decode(peer.Encode(owner: 7), owner: 7), appliedZxid: 30, clockMillis: 51_000);
        Assert.InRange(own.AgeOf(10), 99_000, 100_000);
        Assert.Equal(50_000, own.AgeOf(11));
        Assert.InRange(own.AgeOf(30), 4_000, 5_000);
        Assert.Equal(0, own.AgeOf(31));
    }

    /// <summary>Each answer is measured 150 ms after the receiver's turn began.</summary>
    [Fact]
    public void Repeated_merges_do_not_inflate_an_age()
    {
        var ages = new ChangeAges();
        ages.Observe(1, 0);
        for (long now = 10_000; now < 100_000; now += 1_000)
        {
            ages.Observe(1, now + 150);
            var next = new ChangeAges();
            next.Merge(ChangeAges.Decode(ages.Encode(owner: 7), owner: 7), appliedZxid: 1, now);
            ages = next;
            Assert.InRange(ages.AgeOf(1), now * 9 / 10, now);
        }
    }

    [Theory]
    [InlineData(1, 10), InlineData(60_000, 0)]
    public void Frequent_sweeps_get_the_exact_age_of_a_change_that_closely_follows_another(long sweepMillis, long expectedAge)
    {
        var ages = new ChangeAges();
        ages.Observe(1, 100, sweepMillis);
        ages.Observe(2, 101, sweepMillis);
        ages.Observe(2, 111, sweepMillis);

        Assert.Equal(expectedAge, ages.AgeOf(2));
    }

    [Fact]
    public void Saved_ages_are_ignored_if_they_are_damaged_or_belong_to_another_directory()
    {
        var ages = new ChangeAges();
        ages.Observe(1, 1);
        byte[] saved = ages.Encode(owner: 7);
        Assert.Equal(1, ChangeAges.Decode(saved, owner: 7).Count);
        Assert.Equal(0, ChangeAges.Decode(saved, owner: 8).Count);
        saved[^1]++;
        for (int length = 0; length <= saved.Length; length++)
            Assert.Equal(0, ChangeAges.Decode(saved.AsSpan(0, length), owner: 7).Count);
    }
}
