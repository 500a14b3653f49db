using System.Net.WebSockets;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace Quorate.Integrations.Tests.Hubs;

/// <summary>Runs two servers with real clients. The calls are made at <c>_near</c>.</summary>
public sealed class BackplaneTests : IAsyncLifetime
{
    private QuorateClient _client = null!;
    private QuorateClient _farClient = null!;
    private HubServer _near = null!;
    private HubServer _far = null!;

    public async Task InitializeAsync()
    {
        _client = QuorateInMemory.Start(static _ => { }, out string address);
        _farClient = QuorateClient.Create(address);
        _near = await HubServer.StartAsync(_client);
        _far = await HubServer.StartAsync(_farClient, static o => o.MaxQueuedBytes = 16 * 1024 * 1024);
    }

    public async Task DisposeAsync()
    {
        foreach (var one in (IAsyncDisposable[])[_far, _near, _farClient, _client])
            await one.DisposeAsync();
    }

    [Fact]
    public async Task Each_kind_of_recipient_gets_its_messages_once_and_in_order()
    {
        var local = await _near.ConnectAsync(user: "ada");
        var json = await _far.ConnectAsync(user: "ada");
        var packed = await _far.ConnectAsync(usesMessagePack: true, user: "bo");
        var clients = _near.Clients;
        foreach (var reader in (Reader[])[local, json, json])
            await _near.Groups.AddToGroupAsync(reader.Id, "red");
        await _near.Groups.AddToGroupAsync(packed.Id, "blue");
        await _near.Groups.AddToGroupAsync("unknown", "red");

        await clients.AllExcept([json.Id]).SendAsync("Text", "except");
        await clients.Group("red").SendAsync("Text", "red");
        await clients.GroupExcept("red", [json.Id]).SendAsync("Text", "red except");
        await clients.Groups(["red", "blue"]).SendAsync("Text", "groups");
        await clients.User("ada").SendAsync("Text", "ada");
        await clients.Users(["bo", "cy"]).SendAsync("Text", "users");
        await clients.Client(packed.Id).SendAsync("Text", "one");
        await clients.Client(local.Id).SendAsync("Text", "local");
        await clients.Clients([local.Id, json.Id]).SendAsync("Text", "two");
        await _near.Groups.RemoveFromGroupAsync(json.Id, "red");
        await clients.Group("red").SendAsync("Text", "left");
        await clients.All.SendAsync("Text", "all");

        await local.ExpectAsync("except", "red", "red except", "groups", "ada", "local", "two", "left", "all");
        await json.ExpectAsync("red", "groups", "ada", "two", "all");
        await packed.ExpectAsync("except", "groups", "users", "one", "all");
    }

    [Theory, InlineData(false, false), InlineData(true, false), InlineData(true, true)]
    public async Task A_client_returns_a_result_or_an_error(bool isRemote, bool usesMessagePack)
    {
        var reader = await (isRemote ? _far : _near).ConnectAsync(usesMessagePack);
        var waiting = new TaskCompletionSource();
        reader.Connection.On("Double", static (int n) => n > 0 ? n * 2 : throw new ArgumentException("not positive"));
        reader.Connection.On("Word", static () => "word");
        reader.Connection.On("Hang", () => waiting.TrySetResult() ? new TaskCompletionSource<int>().Task : Task.FromResult(0));
        var proxy = _near.Clients.Client(reader.Id);

        Assert.Equal(42, await proxy.InvokeAsync<int>("Double", 21, default));
        Assert.Equal("not positive", (await Assert.ThrowsAsync<HubException>(() => proxy.InvokeAsync<int>("Double", 0, default))).Message);
        var wrong = await Assert.ThrowsAsync<HubException>(() => proxy.InvokeAsync<int>("Word", default));
        Assert.StartsWith("Error trying to deserialize result to Int32.", wrong.Message);

        using var cancel = new CancellationTokenSource();
        var canceled = proxy.InvokeAsync<int>("Hang", cancel.Token);
        await waiting.Task.WaitAsync(Wait.Timeout);
        await cancel.CancelAsync();
        Assert.Equal("Invocation canceled by the server.", (await Assert.ThrowsAsync<HubException>(() => canceled)).Message);
    }

    [Fact]
    public async Task An_invocation_fails_if_its_connection_is_unknown_or_disconnects()
    {
        var (local, localCall) = await InvokeWithoutAnswerAsync(_near);
        var (remote, remoteCall) = await InvokeWithoutAnswerAsync(_far);

        await local.Connection.StopAsync();
        await remote.Connection.StopAsync();

        Assert.Equal($"Connection '{local.Id}' disconnected.", (await Assert.ThrowsAsync<IOException>(() => localCall)).Message);
        Assert.Equal("Connection disconnected.", (await Assert.ThrowsAsync<HubException>(() => remoteCall)).Message);
        var unknown = await Assert.ThrowsAsync<IOException>(() => _near.Clients.Client("1234").InvokeAsync<int>("Hang", default));
        Assert.Equal("Connection '1234' does not exist.", unknown.Message);
    }

    [Fact]
    public async Task An_invocation_fails_if_the_server_of_its_connection_goes_away()
    {
        var (_, call) = await InvokeWithoutAnswerAsync(_far);

        await _farClient.DisposeAsync();

        Assert.Equal("Connection disconnected.", (await Assert.ThrowsAsync<HubException>(() => call)).Message);
    }

    [Fact]
    public async Task An_invocation_fails_in_the_same_way_if_a_server_goes_away_before_it_confirms()
    {
        var servers = _client.GetMap<Guid, byte[]>($"signalr:{typeof(NewsHub)}:use-reserve");
        var silent = Guid.NewGuid();
        await servers.SetAsync(silent, []);
        var reader = await _far.ConnectAsync();
        await _near.Groups.AddToGroupAsync(reader.Id, "joined");
        var call = _near.Clients.Client("at the silent server").InvokeAsync<int>("Hang", default).WaitAsync(Wait.Timeout);
        await _near.Groups.AddToGroupAsync(reader.Id, "sent");

        await servers.RemoveAsync(silent);

        Assert.Equal("Connection disconnected.", (await Assert.ThrowsAsync<HubException>(() => call)).Message);
    }

    [Fact]
    public async Task Large_messages_and_a_burst_beyond_the_buffer_of_a_topic_arrive_whole()
    {
        var reader = await _far.ConnectAsync();
        string[] texts = [new('a', 131_000), new('b', 3_000_000), .. Enumerable.Range(0, 20_000).Select(static n => $"{n}")];

        foreach (string text in texts)
            await _near.Clients.All.SendAsync("Text", text);

        await reader.ExpectAsync(texts);
    }

    [Fact]
    public async Task A_client_that_does_not_read_delays_no_other_and_is_closed()
    {
        using var slow = new ClientWebSocket();
        await slow.ConnectAsync(new Uri(_far.Url.Replace("http:", "ws:")), default);
        await slow.SendAsync("{\"protocol\":\"json\",\"version\":1}\u001e"u8.ToArray(), WebSocketMessageType.Text, true, default);
        var reader = await _far.ConnectAsync();
        string text = new('x', 500_000);

        for (int sent = 0; !_far.Log.Contains("MaxQueuedBytes"); sent++)
        {
            Assert.InRange(sent, 0, 200);
            await (sent % 2 == 0 ? _near : _far).Clients.All.SendAsync("Text", text);
            await reader.ExpectAsync(text);
        }
    }

    [Fact]
    public async Task Another_prefix_separates_applications()
    {
        await using var other = await HubServer.StartAsync(_client, static o => o.Prefix = "other");
        var reader = await _far.ConnectAsync();
        await other.ConnectAsync();

        await other.Clients.All.SendAsync("Text", "foreign");
        await other.Groups.AddToGroupAsync(reader.Id, "red");
        await _near.Clients.All.SendAsync("Text", "own");

        await reader.ExpectAsync("own");
    }

    private async Task<(Reader Reader, Task<int> Call)> InvokeWithoutAnswerAsync(HubServer server)
    {
        var reader = await server.ConnectAsync();
        var called = new TaskCompletionSource();
        reader.Connection.On("Hang", () => called.TrySetResult() ? new TaskCompletionSource<int>().Task : Task.FromResult(0));
        var call = _near.Clients.Client(reader.Id).InvokeAsync<int>("Hang", default);
        await called.Task.WaitAsync(Wait.Timeout);
        return (reader, call.WaitAsync(Wait.Timeout));
    }
}
