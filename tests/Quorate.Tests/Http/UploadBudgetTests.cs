using Microsoft.AspNetCore.Http;
using Quorate.Http.Data;

namespace Quorate.Tests.Http;

/// <summary>The bodies of HTTP requests share a budget (docs/run/memory.md).</summary>
public sealed class UploadBudgetTests
{
    private const int Budget = 100_000,
        Small = 16 * 1024;

    private static async Task<int> PutAsync(Uploads uploads, int bytes, Task answered)
    {
        using var body = new MemoryStream(new byte[bytes]);
        var context = new DefaultHttpContext { Request = { Method = HttpMethods.Put, Body = body } };
        await uploads.Wrap(_ => answered, 2 * Budget)(context);
        return context.Response.StatusCode;
    }

    [Fact]
    public async Task Bodies_fill_the_budget_exactly_and_only_small_ones_go_beyond_it()
    {
        var (uploads, answered) = (new Uploads(Budget, new(1)), new TaskCompletionSource());
        var first = PutAsync(uploads, Budget / 2, answered.Task);
        Assert.Equal(503, await PutAsync(uploads, Budget / 2 + 1, Task.CompletedTask));
        var second = PutAsync(uploads, Budget / 2, answered.Task);
        Assert.Equal(200, await PutAsync(uploads, Small, Task.CompletedTask));
        Assert.Equal(503, await PutAsync(uploads, Small + 1, Task.CompletedTask));

        answered.SetResult();
        Assert.Equal((200, 200), (await first, await second));
        Assert.Equal(200, await PutAsync(uploads, Budget, Task.CompletedTask));
    }
}
