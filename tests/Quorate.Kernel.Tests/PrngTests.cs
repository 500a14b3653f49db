namespace Quorate.Kernel.Tests;

public class PrngTests
{
    [Fact]
    public void The_same_seed_gives_the_same_numbers_and_a_copy_is_independent()
    {
        var a = new Prng(1);
        var b = new Prng(1);
        var copy = a;
        Assert.Equal(a.Next(), b.Next());
        Assert.Equal(a.Next(), b.Next());
        copy.Next();
        var fresh = new Prng(1);
        fresh.Next();
        Assert.Equal(fresh.Next(), copy.Next());
        Assert.NotEqual(new Prng(1).Next(), new Prng(2).Next());
    }

    [Fact]
    public void Below_is_uniform_within_its_bound()
    {
        var random = new Prng(3);
        var seen = new int[10];
        for (int i = 0; i < 10_000; i++)
            seen[random.Below(10)]++;
        Assert.All(seen, n => Assert.InRange(n, 850, 1150));
        Assert.Equal(0, random.Below(0));
    }
}
