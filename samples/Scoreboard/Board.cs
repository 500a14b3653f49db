using Microsoft.AspNetCore.SignalR;
using Quorate;

namespace Scoreboard;

[GenerateSerializer]
public sealed record Board(int Round = 1, int Red = 0, int Blue = 0, int Total = 0, DateTimeOffset RoundStartedAt = default);

public interface IBoardGrain : IGrainWithIntegerKey
{
    Task<Board> Read();

    Task Score(bool isRed);

    Task EndRound(DateTimeOffset scheduledAt);
}

public sealed class BoardGrain([PersistentState("board")] IPersistentState<Board> state, IHubContext<BoardHub> hub) : Grain, IBoardGrain
{
    public Task<Board> Read() => Task.FromResult(Current);

    public Task Score(bool isRed) =>
        SaveAsync(Current with { Red = Current.Red + (isRed ? 1 : 0), Blue = Current.Blue + (isRed ? 0 : 1), Total = Current.Total + 1 });

    // A job runs at least once, so this ignores an occurrence that it has already seen.
    public Task EndRound(DateTimeOffset scheduledAt) =>
        scheduledAt <= Current.RoundStartedAt
            ? Task.CompletedTask
            : SaveAsync(new Board(Current.Round + 1, 0, 0, Current.Total, scheduledAt));

    private Board Current => state.RecordExists ? state.State : new Board();

    private async Task SaveAsync(Board board)
    {
        state.State = board;
        try
        {
            await state.WriteStateAsync();
        }
        catch
        {
            DeactivateOnIdle(); // the write may or may not have happened, so the next activation reads the state again
            throw;
        }
        await hub.Clients.All.SendAsync("Changed", board);
    }
}

public sealed class BoardHub(IGrainFactory grains) : Hub
{
    public Task<Board> Read() => grains.GetGrain<IBoardGrain>(0).Read();

    public Task Score(bool isRed) => grains.GetGrain<IBoardGrain>(0).Score(isRed);
}

public sealed class EndRound(IGrainFactory grains) : IQuorateJob
{
    public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) =>
        grains.GetGrain<IBoardGrain>(0).EndRound(context.ScheduledAt).WaitAsync(cancellationToken);
}
