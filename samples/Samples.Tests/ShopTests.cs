using Quorate;

namespace Samples.Tests;

public sealed class ShopTests
{
    [Fact]
    public async Task Instances_of_a_shop_share_settings_limits_and_work()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        string[] anyPort = ["--urls", "http://127.0.0.1:0"];
        using var one = new Sample("Shop", anyPort, ("quorate", address));
        using var two = new Sample("Shop", anyPort, ("quorate", address));
        using var here = new HttpClient { BaseAddress = new Uri(await one.ReadAfterAsync("Now listening on:")) };
        using var there = new HttpClient { BaseAddress = new Uri(await two.ReadAfterAsync("Now listening on:")) };

        Assert.Equal("""{"id":"tea","price":12.00}""", await here.GetStringAsync("products/tea"));
        await cluster.GetMap<string, decimal>("settings").SetAsync("Shop:Discount", 0.25m);
        await Wait.UntilAsync(async () => await there.GetStringAsync("products/tea") == """{"id":"tea","price":9.0000}""");

        var ordered = await here.PostAsync("orders?customer=Ann&product=tea", null);
        string order = await ordered.Content.ReadAsStringAsync();
        using var read = System.Text.Json.JsonDocument.Parse(order);
        Assert.Equal(order, await there.GetStringAsync($"orders/{read.RootElement.GetProperty("id").GetString()}"));
        var mails = new[] { one, two }.Select(shop => shop.ReadAfterAsync("to Ann: thank you for ordering")).ToArray();
        Assert.Equal("tea", await await Task.WhenAny(mails));

        int taken = 1;
        while ((await (taken % 2 == 0 ? here : there).PostAsync("orders?customer=Ann&product=cake", null)).IsSuccessStatusCode)
            taken++;
        Assert.InRange(taken, 1, 10); // one instance may have prefetched tokens
        Assert.True((await there.PostAsync("orders?customer=Bob&product=cake", null)).IsSuccessStatusCode);
    }
}
