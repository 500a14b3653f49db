using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Checks the list of peers with three members and four client processes.</summary>
public sealed class PeersTests
{
    [Fact]
    public void All_clients_see_peers_join_leave_and_fail()
    {
        using var members = ProcessCluster.Start(3);
        string[] names = ["one", "two", "three", "four"];
        ChildProcess[] clients = [.. names.Select((name, i) => Start($"{members[i % 3].Address};clientName={name}", "peers", 0))];
        try
        {
            Wait.Until(
                () => clients.All(c => "1 2 3 one two three four".Split(' ').All(peer => StateOf(c, peer) == "Here")),
                "each client lists all peers"
            );
            clients[3].Signal(ChildProcess.SigTerm);
            Wait.Until(() => clients[..3].All(c => StateOf(c, "four") == "Left"), "the stopped client is listed as left");
            clients[2].Kill();
            members[0].Kill();
            Wait.Until(
                () => clients[..2].All(c => StateOf(c, "three") == "Gone" && StateOf(c, "1") == "Gone"),
                "the killed client and member are listed as gone"
            );
            Wait.Until(
                () => clients[..2].All(c => StateOf(c, "one") == "Here"),
                "the client of the killed member is listed through another member"
            );
            members[0].Start();
            Wait.Until(() => clients[..2].All(c => StateOf(c, "1") == "Here"), "the restarted member is listed");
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

    /// <summary>Returns the last state of a peer that a client has printed.</summary>
    private static string StateOf(ChildProcess client, string peer) =>
        Lines(client, "peer").LastOrDefault(line => line[1] == peer)?[2] ?? "";
}
