using Quorate.Interop.Tests.Ground;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Who is there: three members, and clients that are processes of their own.</summary>
public sealed class PeersTests
{
    [Fact]
    public void Everybody_hears_who_comes_and_who_goes()
    {
        using var members = Ensemble.Start(zookeeper: false, 3);
        string scratch = Path.Combine(Mode.Scratch, "peers");
        string[] names = ["one", "two", "three", "four"];
        Child[] clients = [.. names.Select((name, i) => Start(scratch, name, $"{members[i % 3].Address};clientName={name}", "peers", 0))];
        try
        {
            WaitFor(() => clients.All(c => "1 2 3 one two three four".Split(' ').All(who => StateOf(c, who) == "Here")), "all know all");
            clients[3].Signal(Child.SigTerm);
            WaitFor(() => clients[..3].All(c => StateOf(c, "four") == "Left"), "all know who left");
            clients[2].KillHard();
            members[0].Kill();
            WaitFor(() => clients[..2].All(c => StateOf(c, "three") == "Gone" && StateOf(c, "1") == "Gone"), "all know who was killed");
            WaitFor(() => clients[..2].All(c => StateOf(c, "one") == "Here"), "whose member was killed is there by another one");
            members[0].Start();
            WaitFor(() => clients[..2].All(c => StateOf(c, "1") == "Here"), "all know who is back");
        }
        catch (Exception failed)
        {
            throw new InvalidOperationException(
                $"{failed.Message}\n{string.Join('\n', clients.Select(c => c.OutText + c.ErrText))}\n{members.Words()}",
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
    private static string StateOf(Child client, string who) => Lines(client, "peer").LastOrDefault(line => line[1] == who)?[2] ?? "";
}
