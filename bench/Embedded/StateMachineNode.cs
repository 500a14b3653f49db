using Quorate;
using Quorate.Shell;

namespace Embedded;

/// <summary>Embeds a member, and keeps a copy of the dictionary in a replicated state machine.</summary>
internal sealed class StateMachineNode(QuorateMember member, QuorateStateMachine<StateMachineNode.Store> store) : Node
{
    protected override bool IsLeader => member.Leader == member.Options.Id;

    public static Node Start(int index, string[] addresses, string directory)
    {
        var (member, client) = QuorateNode.StartHost(index, addresses, directory);
        return new StateMachineNode(member, client.OpenStateMachineAsync<Store>("store").Result);
    }

    protected override ValueTask PutAsync(int key) => new(store.ExecuteAsync(new Put(key, Value)));

    protected override ValueTask<string> ReadLinearizableAsync(int key) => new(store.QueryAsync(state => state.Values[key]));

    protected override ValueTask<string> ReadLocalAsync(int key) => new(store.QueryLocal(state => state.Values[key]));

    internal sealed record Put(int Key, string Value) : IStateMachineCommand;

    internal sealed class Store
    {
        public Dictionary<int, string> Values { get; } = [];

        public void Apply(Put put) => Values[put.Key] = put.Value;
    }
}
