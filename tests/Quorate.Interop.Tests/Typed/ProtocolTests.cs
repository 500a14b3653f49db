using Quorate.Interop.Tests.Kazoo;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Runs the client that is printed in docs/internals/client-protocol.md. Only the member's port is changed.</summary>
[Collection(ForeignClients.Name)]
public sealed class ProtocolTests(ThreeMembers three)
{
    [NeedsFact(Needs.Kazoo)]
    public void The_client_on_the_page_takes_a_lock_and_writes_under_it()
    {
        string directory = Scratch.NewDirectory(),
            program = Path.Combine(directory, "client.py");
        string page = File.ReadAllText(Checkout.PathOf("docs/internals/client-protocol.md"));
        string printed = page.Split("```python\n")[1].Split("\n```")[0];
        Assert.Contains("2181", printed, StringComparison.Ordinal);

        File.WriteAllText(program, printed.Replace("2181", three.Ensemble[1].Address.Split(':')[1], StringComparison.Ordinal));
        Assert.Equal(new ProcessResult(0, "written\n", ""), ChildProcess.Run([Prerequisites.Python, program]));
        string servers = three.Ensemble.Servers;
        Assert.Equal(new ProcessResult(0, "blue\n", ""), TestedCommand.Run("map", "get", "settings", "colour", "--servers", servers));
        Assert.Equal(0, TestedCommand.Run("lock", "orders", "--wait", "0", "--servers", servers, "--", "true").Code);
    }
}
