namespace Quorate.Integrations.Tests.Silos;

public interface ITallyGrain : IGrainWithIntegerKey
{
    Task<int> Add();

    Task StartReminder();

    Task<bool> WasReminded();
}

[GenerateSerializer]
public sealed record Tally(int Count);

public sealed class TallyGrain([PersistentState("tally")] IPersistentState<Tally> state) : Grain, ITallyGrain, IRemindable
{
    private bool _wasReminded;

    public async Task<int> Add()
    {
        state.State = new Tally(state.State.Count + 1);
        await state.WriteStateAsync();
        return state.State.Count;
    }

    public Task StartReminder() => this.RegisterOrUpdateReminder("tick", TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));

    public Task<bool> WasReminded() => Task.FromResult(_wasReminded);

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.FromResult(_wasReminded = true);
}
