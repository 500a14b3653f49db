using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Client.Tests.StateMachines;

/// <summary>Gives each test its own cluster. Disposing the client closes the copies.</summary>
public abstract class MachineTest : IAsyncLifetime
{
    protected MachineTest() => Client = QuorateInMemory.Start(o => o.ConfigureClient = c => c.LoggerFactory = Logged.CreateLoggerFactory());

    protected FakeLogCollector Logged { get; } = new();

    protected QuorateClient Client { get; }

    protected QuorateLog<byte[]> Log => Client.GetLog<byte[]>("bank:state-machine");

    protected QuorateMap<string, byte[]> Pieces => Client.GetMap<string, byte[]>("bank:state-machine");

    public Task InitializeAsync() => Client.ConnectAsync();

    public Task DisposeAsync() => Client.DisposeAsync().AsTask();

    protected Task<QuorateStateMachine<T>> OpenAsync<T>()
        where T : class, new() => Client.OpenStateMachineAsync<T>("bank");

    protected async Task<StateMachineInfo> InfoAsync() => (await Client.GetStateMachineInfoAsync("bank"))!;

    protected Task UntilComparedAsync() =>
        Wait.UntilAsync(async () =>
            await InfoAsync() is var info && info.Copies.All(c => c.ComparedPosition == info.Snapshots[^1].Position)
        );
}

internal sealed record Deposit(string Account, long Amount, string? Note = null) : IStateMachineCommand<long>;

internal sealed record Transfer(string From, string To, long Amount) : IStateMachineCommand;

internal sealed record Draw : IStateMachineCommand<(DateTimeOffset Time, int Number, Guid Id)>;

internal class Bank
{
    public Dictionary<string, long> Balances { get; } = [];

    public List<(DateTimeOffset Time, int Number, Guid Id)> Draws { get; } = [];

    public virtual long Apply(Deposit deposit, StateMachineContext context) =>
        Balances[deposit.Account] = Balances.GetValueOrDefault(deposit.Account) + deposit.Amount;

    public void Apply(Transfer transfer)
    {
        Balances[transfer.From] -= transfer.Amount;
        Balances[transfer.To] += transfer.Amount;
    }

    public (DateTimeOffset, int, Guid) Apply(Draw draw, StateMachineContext context)
    {
        Draws.Add((context.Now, context.Random.Next(), context.NewGuid()));
        return Draws[^1];
    }
}
