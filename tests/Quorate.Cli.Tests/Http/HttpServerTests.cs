using System.Net.Http;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Http;
using Quorate.Http;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests how the HTTP port of the command stops.</summary>
public class HttpServerTests
{
    [Theory]
    [InlineData(""), InlineData("complete")]
    public async Task A_stop_aborts_a_stalled_upload_first_and_lets_a_response_finish(string content)
    {
        using var begun = new SemaphoreSlim(0);
        var aborted = new TaskCompletionSource();
        async Task AnswerAsync(HttpContext context)
        {
            if (context.Request.Method == "PUT")
                context.RequestAborted.Register(aborted.SetResult);
            else
                await RequestBody.ReadAsync(context, 100);
            begun.Release();
            await aborted.Task;
            await context.Response.WriteAsync("finished");
        }
        var address = new Address("127.0.0.1", Ports.Free());
        var server = await HttpServer.StartAsync(new HttpEndpoint(false, address, ""), AnswerAsync);
        using var upload = new TcpClient(address.Host, address.Port);
        await upload.GetStream().WriteAsync("PUT / HTTP/1.1\r\nHost: member\r\nContent-Length: 1000\r\n\r\n"u8.ToArray());
        using var client = new HttpClient();
        using var body = new StringContent(content);
        var read = client.GetStringAsync($"http://{address}/");
        var written = client.PostAsync($"http://{address}/", body);
        for (int i = 0; i < 3; i++)
            await begun.WaitAsync();

        await server.DisposeAsync();

        Assert.Equal("finished", await read);
        Assert.Equal("finished", await (await written).Content.ReadAsStringAsync());
    }
}
