using System.Globalization;
using Microsoft.Data.Sqlite;
using Quorate;

namespace Samples.Tests;

public class SampleTests
{
    [Fact]
    public async Task One_instance_leads_and_the_other_takes_over_when_it_is_killed()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var quorate = ("quorate", address + ";sessionTimeout=00:00:02");
        using var one = new Sample("LeaderService", quorate);
        long first = long.Parse(await one.ReadAfterAsync("This instance is the leader in term"), CultureInfo.InvariantCulture);
        using var two = new Sample("LeaderService", quorate);
        await one.ReadAfterAsync("Sending invoices");
        one.Dispose();
        long second = long.Parse(await two.ReadAfterAsync("This instance is the leader in term"), CultureInfo.InvariantCulture);
        Assert.True(second > first);
    }

    [Fact]
    public async Task Instances_divide_the_shards_again_when_one_joins_or_is_killed()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var quorate = ("quorate", address + ";sessionTimeout=00:00:02");
        using var one = new Sample("ShardedWorker", quorate);
        Assert.Equal("0 1 2 3 4 5 6 7", await one.ReadAfterAsync("1 instances; this one owns shards"));
        using var two = new Sample("ShardedWorker", quorate);
        string[] shares = await Task.WhenAll(new[] { one, two }.Select(s => s.ReadAfterAsync("2 instances; this one owns shards")));
        Assert.Equal(["0 2 4 6", "1 3 5 7"], shares.Order());
        two.Dispose();
        Assert.Equal("0 1 2 3 4 5 6 7", await one.ReadAfterAsync("1 instances; this one owns shards"));
        var positions = cluster.GetMap<int, long>("importers:positions");
        await Wait.UntilAsync(async () => await positions.CountAsync() >= 8);
    }

    [Fact]
    public async Task Chat_users_exchange_messages_and_see_each_other_online()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        var quorate = ("quorate", address + ";sessionTimeout=00:00:02");
        using var ann = new Sample("Chat", ["Ann"], quorate);
        using var bob = new Sample("Chat", ["Bob"], quorate);
        await ann.ReadAfterAsync("Bob is online");
        await bob.ReadAfterAsync("Ann is online");
        ann.WriteLine("Hello");
        Assert.Equal("Hello", await bob.ReadAfterAsync("Ann:"));
        bob.WriteLine("Good morning");
        Assert.Equal("Good morning", await ann.ReadAfterAsync("Bob:"));
        bob.Dispose();
        await ann.ReadAfterAsync("Bob left");
    }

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

    [Fact]
    public async Task Interest_is_paid_once_and_only_by_the_holder_of_the_lock()
    {
        await using var cluster = QuorateInMemory.Start(out string address);
        using var directory = new TemporaryDirectory();
        string file = directory.PathOf("bank.db");
        var connections = new[] { ("quorate", address + ";sessionTimeout=00:00:02"), ("bank", "Data Source=" + file) };
        using var one = new Sample("ScheduledJob", connections);
        using var two = new Sample("ScheduledJob", connections);
        Task<string> first = one.ReadAfterAsync("the balance is"),
            second = two.ReadAfterAsync("the balance is");
        var balances = new List<string>();
        for (int i = 0; i < 4; i++)
        {
            var paid = await Task.WhenAny(first, second);
            balances.Add(await paid);
            if (paid == first)
                first = one.ReadAfterAsync("the balance is");
            else
                second = two.ReadAfterAsync("the balance is");
        }
        // If one instance overwrote the other's payment, it would report a balance twice.
        Assert.Equal(["1010", "1020", "1030", "1040"], balances.Order());
        one.Dispose(); // kills it at an arbitrary point
        await second;

        // Simulates a later holder, as if both instances had been paused.
        using (var connection = new SqliteConnection("Data Source=" + file + ";Pooling=false"))
        {
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "UPDATE account SET fence = 9223372036854775807";
            command.ExecuteNonQuery();
        }
        Assert.Equal("A later holder of the lock has used the account.", await two.ReadAfterAsync("Skipped this run:"));
    }
}
