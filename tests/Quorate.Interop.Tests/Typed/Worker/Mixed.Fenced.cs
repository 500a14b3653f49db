using Quorate;

/// <summary>
/// One lock, what is written under its fence, and what is written beside it. A fence is used once more when its lock was given back: by
/// then somebody else may hold it.
/// </summary>
internal sealed partial class Mixed
{
    public Task RunFencedAsync() => Task.WhenAll(Again(FenceAsync), Again(SetAsync), Again(AddToCountAsync));

    private async Task FenceAsync(int i)
    {
        Fence fence;
        await using (var grant = await quorate.GetLock("fence").AcquireAsync(stop))
        {
            fence = new Fence(grant.Fence.Name, grant.Fence.Token); // as another process would be sent it
            var writing = WriteAsync(fence);
            long from = Clock.Micros(),
                last = from;
            while ((last - from < 10_000 || !writing.IsCompleted) && !stop.IsCancellationRequested)
            {
                long asked = Clock.Micros();
                if (!grant.IsHeld)
                    break;
                last = asked;
                await Task.Delay(1, CancellationToken.None);
            }
            Say($"held {fence.Token} {from} {last} {(grant.IsHeld ? "given" : "lost")}");
            await writing;
        }
        await Task.Delay(15, CancellationToken.None);
        await WriteAsync(fence);
    }

    private async Task WriteAsync(Fence fence)
    {
        long asked = Clock.Micros();
        try
        {
            await quorate.GetMap<string, long>("fenced").FencedBy(fence).SetAsync("last", fence.Token, CancellationToken.None);
            Say($"wrote {fence.Token} {asked} {Clock.Micros()}");
        }
        catch (QuorateLostException)
        {
            Say($"refused {fence.Token}");
        }
    }

    private async Task AddToCountAsync(int i)
    {
        await CountAsync(i);
        await Task.Delay(5, CancellationToken.None);
    }

    private async Task SetAsync(int i)
    {
        Say($"try-set {name} {i}");
        await quorate.GetMap<string, long>("own").SetAsync(name, i, CancellationToken.None);
        Say($"set {name} {i}");
        await Task.Delay(5, CancellationToken.None);
    }
}
