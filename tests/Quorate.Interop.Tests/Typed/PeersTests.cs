using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Who is there: three members, and clients that are processes of their own.</summary>
public sealed class PeersTests
{
    [Fact]
    public void Everybody_hears_who_comes_and_who_goes()
    {
        using var members = ProcessCluster.Start(3);
        string[] names = ["one", "two", "three", "four"];
        ChildProcess[] clients = [.. names.Select((name, i) => Start($"{members[i % 3].Address};clientName={name}", "peers", 0))];
        try
        {
            Wait.Until(() => clients.All(c => "1 2 3 one two three four".Split(' ').All(who => StateOf(c, who) == "Here")), "all know all");
            clients[3].Signal(ChildProcess.SigTerm);
            Wait.Until(() => clients[..3].All(c => StateOf(c, "four") == "Left"), "all know who left");
            clients[2].Kill();
            members[0].Kill();
            Wait.Until(() => clients[..2].All(c => StateOf(c, "three") == "Gone" && StateOf(c, "1") == "Gone"), "all know who was killed");
            Wait.Until(() => clients[..2].All(c => StateOf(c, "one") == "Here"), "whose member was killed is there by another one");
            members[0].Start();
            Wait.Until(() => clients[..2].All(c => StateOf(c, "1") == "Here"), "all know who is back");
        }
        catch (Exception failed)
        {
            throw new InvalidOperationException(
                $"{failed.Message}\n{string.Join('\n', clients.Select(c => c.Output + c.Error))}\n{members.Output()}",
                failed
            );
        }
        finally
        {
            foreach (var client in clients)
                client.Dispose();
        }
    }

    /// <summary>As this client heard it last.</summary>
    private static string StateOf(ChildProcess client, string who) => Lines(client, "peer").LastOrDefault(line => line[1] == who)?[2] ?? "";
}
