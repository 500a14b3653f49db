using System.Globalization;
using Quorate.Simulation.ZooKeeperClients;

namespace Quorate.Simulation.Scenarios;

/// <summary>The client conditions that a script can test.</summary>
internal sealed partial class ScriptedClient
{
    private string Status => $"{Name} is {Client.State} at {_world.NameAt(Client.Server)}";

    public Func<string?> Condition(CommandTokens tokens)
    {
        string what = tokens.Next("a condition");
        switch (what)
        {
            case "connected":
                string? to = tokens.Take("to") ? tokens.Next("a member") : null;
                return () => IsConnected && (to is null || _world.NameAt(Client.Server) == to) ? null : Status;
            case "disconnected":
                return () => Client.State == ClientState.Disconnected ? null : Status;
            case "expired":
                return () => _expired || Sessions.Count > 1 ? null : $"{Name}'s session has not expired";
            case "answered":
                return () => Waits ? $"{Name} waits for an answer" : null;
            case "told":
                string text = tokens.Next("an answer");
                return () => LastReply == text ? null : $"{Name}'s last reply was: {LastReply}";
            case "sessions":
                int count = int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture);
                return () => Sessions.Count == count ? null : $"{Name} had {Sessions.Count} sessions";
            case "losses":
                int losses = int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture);
                return () => Client.Losses == losses ? null : $"{Name} lost {Client.Losses} connections";
            case "events":
                string wanted = string.Join(' ', tokens.Rest());
                return () =>
                {
                    string heard = Events.Count == 0 ? "none" : string.Join(", ", Events);
                    if (heard != wanted)
                        return $"{Name}'s events: {heard}";
                    Events.Clear();
                    return null;
                };
            case "silent":
                return () => Waits ? null : $"{Name} is not waiting; its last reply was: {LastReply}";
            case "holds":
                string path = tokens.Next("a path");
                return () => _world.Locks.HolderOf(path) == Name ? null : $"{Name} does not consider itself the owner of {path}";
            default:
                throw new ScenarioException($"unknown client condition '{what}'");
        }
    }
}
