// A program that uses only Quorate.Client, and can be compiled ahead of time.
using System.Text.Json.Serialization;
using Quorate;

var options = new QuorateClientOptions
{
    ConnectionString = args[0] + ";operationTimeout=5min",
    Json = { TypeInfoResolver = Types.Default },
};
await using var quorate = QuorateClient.Create(options);
await quorate
    .GetLock("report")
    .RunAsync(
        (grant, cancellationToken) =>
        {
            Console.WriteLine($"client: {grant.Name} {grant.IsHeld} {grant.Fence.Token > 0}");
            return Task.CompletedTask;
        }
    );

var parts = quorate.GetMap<(string, DayOfWeek), (int, string)>("parts");
await parts.SetAsync(("north", DayOfWeek.Friday), (7, "bolt"));
var part = await parts.ReadAllAsync().SingleAsync();

var baskets = quorate.GetVariable<Basket>("basket");
await baskets.SetAsync(
    new Basket
    {
        Number = 5,
        Lines = { "a", "b" },
        Tags = { "x" },
    }
);
var basket = (await baskets.GetAsync())!.Value;

// A private setter is out of the source generator's reach, so the value must be either stored whole or refused.
string total;
try
{
    var accounts = quorate.GetVariable<Account>("account");
    await accounts.SetAsync(new Account().Add(3));
    total = (await accounts.GetAsync())!.Value.Total == 3 ? "stored" : "lost";
}
catch (NotSupportedException)
{
    total = "refused";
}
Console.WriteLine($"values: {part.Key} {part.Value} {basket.Number} {string.Join(',', basket.Lines)} {basket.Tags.Single()} {total}");

internal sealed class Basket
{
    public int Number;

    public List<string> Lines { get; } = [];

    public HashSet<string> Tags { get; } = [];
}

internal sealed class Account
{
    public int Total { get; private set; }

    public Account Add(int amount)
    {
        Total += amount;
        return this;
    }
}

[JsonSourceGenerationOptions(IncludeFields = true)]
[JsonSerializable(typeof((int, string)))]
[JsonSerializable(typeof(Basket))]
[JsonSerializable(typeof(Account))]
internal sealed partial class Types : JsonSerializerContext;
