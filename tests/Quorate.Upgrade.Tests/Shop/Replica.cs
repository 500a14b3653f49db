namespace Quorate.Shop;

/// <summary>Keeps a copy of <see cref="Tally"/>. For each line of input, it prints "total N" or why it cannot.</summary>
public static class Replica
{
    /// <summary>Gets whether this process can apply <see cref="Recurse"/>.</summary>
    public static bool Survives { get; private set; }

    public static async Task RunAsync(string[] arguments)
    {
        Survives = arguments[1] == "survives";
        await using var client = QuorateClient.Create(arguments[0]);
        await using var tally = await client.OpenStateMachineAsync<Tally>("tally");
        Console.WriteLine($"release {typeof(QuorateClient).Assembly.GetName().Version!.ToString(3)}");
        while (await Task.Run(Console.In.ReadLine) is not null)
        {
            try
            {
                Console.WriteLine($"total {await tally.QueryAsync(static state => state.Total)}.");
            }
            catch (QuorateException stopped)
            {
                Console.WriteLine(stopped.Message);
            }
        }
    }
}

public sealed record Add(long Amount) : IStateMachineCommand;

public sealed record Recurse : IStateMachineCommand;

public sealed class Tally
{
    public long Total { get; private set; }

    public void Apply(Add add) => Total += add.Amount;

    public void Apply(Recurse _) => Total += Replica.Survives ? 1000 : Descend(long.MaxValue);

    private static long Descend(long depth) => depth == 0 ? 0 : Descend(depth - 1) * 3 + 1;
}
