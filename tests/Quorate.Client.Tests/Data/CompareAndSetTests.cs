namespace Quorate.Client.Tests.Data;

/// <summary>Tests conditional writes to variables and counters against a real member.</summary>
public sealed class CompareAndSetTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task A_counter_and_a_variable_behave_like_a_nullable_number()
    {
        await using var client = member.Connect();
        var (counter, variable) = (client.GetCounter("model"), client.GetVariable<long>("model"));
        long? count = null,
            value = null;
        var prng = new Prng(1);
        for (int i = 0; i < (int)Amounts.Of(80, 200); i++)
        {
            long expected = prng.Below(3),
                next = prng.Below(3);
            switch (prng.Below(5))
            {
                case 0:
                    await Task.WhenAll(counter.DeleteAsync(), variable.DeleteAsync());
                    count = value = null;
                    break;
                case 1:
                    Assert.Equal(count is null, await counter.SetIfAbsentAsync(next));
                    Assert.Equal(value is null, await variable.SetIfAbsentAsync(next) is not null);
                    (count, value) = (count ?? next, value ?? next);
                    break;
                default:
                    Assert.Equal((count ?? 0) == expected, await counter.CompareAndSetAsync(expected, next));
                    Assert.Equal(value == expected, await variable.CompareAndSetAsync(expected, next));
                    (count, value) = ((count ?? 0) == expected ? next : count, value == expected ? next : value);
                    break;
            }
            Assert.Equal((count ?? 0, value), (await counter.GetAsync(), (await variable.GetAsync())?.Value));
        }
    }

    [Fact]
    public async Task Exactly_one_of_several_callers_replaces_a_value_and_rewriting_the_same_value_fails_none()
    {
        await using var client = member.Connect();
        var counter = client.GetCounter("race");
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => counter.CompareAndSetAsync(0, 0))), Assert.True);
        bool[] won = await Task.WhenAll(Enumerable.Range(1, 8).Select(i => counter.CompareAndSetAsync(0, i)));
        Assert.Single(won, true);
        Assert.Equal(Array.IndexOf(won, true) + 1, await counter.GetAsync());
    }

    [Fact]
    public async Task Values_match_by_their_bytes_or_by_equality()
    {
        await using var client = member.Connect();
        var (array, price) = (client.GetVariable<int[]>("array"), client.GetVariable<decimal>("price"));
        await array.SetAsync([1, 2]);
        await price.SetAsync(1.50m);
        Assert.False(await array.CompareAndSetAsync([2, 1], []));
        Assert.True(await array.CompareAndSetAsync([1, 2], []));
        Assert.True(await price.CompareAndSetAsync(1.5m, 2));
    }
}
