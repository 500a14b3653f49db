using Quorate.Interop.Tests.Ground;
using Quorate.Interop.Tests.Kazoo;

namespace Quorate.Interop.Tests.Typed;

/// <summary>The client that docs/protocol.md prints, run as printed; only the member's port differs.</summary>
[Collection(ForeignClients.Name)]
public sealed class ProtocolTests(ThreeMembers three)
{
    [InteropFact(Needs.Quorate | Needs.Kazoo | Needs.Ensemble)]
    public void The_client_on_the_page_takes_a_lock_and_writes_under_it()
    {
        string directory = Path.Combine(Mode.Scratch, "protocol"),
            program = Path.Combine(directory, "client.py");
        string page = File.ReadAllText(Path.Combine(Mode.Root, "docs", "protocol.md"));
        string printed = page.Split("```python\n")[1].Split("\n```")[0];
        Assert.Contains("2181", printed, StringComparison.Ordinal);
        Directory.CreateDirectory(directory);
        File.WriteAllText(program, printed.Replace("2181", three.Ensemble[1].Address.Split(':')[1], StringComparison.Ordinal));
        Assert.Equal((0, "written\n", ""), Child.Run(directory, [Missing.Python, program], 30));
        string servers = three.Ensemble.Servers;
        Assert.Equal((0, "blue\n", ""), Child.Run(directory, [Mode.Quorate, "map", "get", "settings", "colour", "--servers", servers], 30));
        Assert.Equal(0, Child.Run(directory, [Mode.Quorate, "lock", "orders", "--wait", "0", "--servers", servers, "--", "true"], 30).Code);
    }
}
