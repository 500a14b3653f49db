using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate;
using Quorate.Shell;

namespace StateMachines;

/// <summary>Embeds a member with its default settings.</summary>
internal sealed class QuorateNode(int id, QuorateMember member, QuorateStateMachine<QuorateNode.Store> store) : Node
{
    protected override bool IsLeader => member.Leader == id;

    public static async Task<Node> StartAsync(int index, int[] ports, string directory)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuorate(o =>
        {
            o.Id = index + 1;
            o.Members = string.Join(',', ports.Select(static (port, i) => $"{i + 1}=127.0.0.1:{port}"));
            o.Listen = "127.0.0.1:0";
            o.Data = directory;
        });
        var host = builder.Build();
        await host.StartAsync();
        var member = host.Services.GetRequiredService<QuorateMember>();
        await member.Serving;
        return new QuorateNode(
            index + 1,
            member,
            await host.Services.GetRequiredService<QuorateClient>().OpenStateMachineAsync<Store>("store")
        );
    }

    protected override async ValueTask PutAsync(int key, string value) => await store.ExecuteAsync(new Put(key, value));

    protected override string Query() => store.QueryLocal(static state => state.Values[0]);

    internal sealed record Put(int Key, string Value) : IStateMachineCommand;

    internal sealed class Store
    {
        public Dictionary<int, string> Values { get; } = [];

        public void Apply(Put put) => Values[put.Key] = put.Value;
    }
}
