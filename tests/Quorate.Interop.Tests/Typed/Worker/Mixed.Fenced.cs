using Quorate;

/// <summary>
/// Takes a lock, writes under its fence, and also writes without it. Each fence is used once more after its release, when another process
/// may hold the lock.
/// </summary>
internal sealed partial class Mixed
{
    public Task RunFencedAsync() => Task.WhenAll(RepeatAsync(FenceAsync), RepeatAsync(SetAsync), RepeatAsync(AddToCountAsync));

    private async Task FenceAsync(int i)
    {
        Fence fence;
        await using (var grant = await quorate.GetLock("fence").AcquireAsync(stop))
        {
            fence = new Fence(grant.Fence.Name, grant.Fence.Token); // as another process would receive it
            var writing = WriteAsync(fence);
            long from = Clock.Micros(),
                last = from;
            while ((last - from < 10_000 || !writing.IsCompleted) && !stop.IsCancellationRequested)
            {
                long checkedAt = Clock.Micros();
                if (!grant.IsHeld)
                    break;
                last = checkedAt;
                await Task.Delay(1, CancellationToken.None);
            }
            Print($"held {fence.Token} {from} {last} {(grant.IsHeld ? "given" : "lost")}");
            await writing;
        }
        await Task.Delay(15, CancellationToken.None);
        await WriteAsync(fence);
    }

    private async Task WriteAsync(Fence fence)
    {
        long checkedAt = Clock.Micros();
        try
        {
            await quorate.GetMap<string, long>("fenced").FencedBy(fence).SetAsync("last", fence.Token, CancellationToken.None);
            Print($"wrote {fence.Token} {checkedAt} {Clock.Micros()}");
        }
        catch (QuorateLostException)
        {
            Print($"refused {fence.Token}");
        }
    }

    private async Task AddToCountAsync(int i)
    {
        await CountAsync(i);
        await Task.Delay(5, CancellationToken.None);
    }

    private async Task SetAsync(int i)
    {
        Print($"try-set {name} {i}");
        await quorate.GetMap<string, long>("own").SetAsync(name, i, CancellationToken.None);
        Print($"set {name} {i}");
        await Task.Delay(5, CancellationToken.None);
    }
}
