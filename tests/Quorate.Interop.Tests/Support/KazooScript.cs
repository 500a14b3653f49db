namespace Quorate.Interop.Tests.Support;

/// <summary>Runs the scripts in Kazoo/scripts.</summary>
internal static class KazooScript
{
    /// <summary>Runs a script against the members that are running, or against the specified servers, and asserts that it passes.</summary>
    public static void Run(string name, Ensemble ensemble, string? servers = null)
    {
        Prerequisites.Require(Needs.Kazoo);
        servers ??= string.Join(',', ensemble.Members.Where(static member => member.IsRunning).Select(static member => member.Address));
        string script = Path.Join(AppContext.BaseDirectory, "Kazoo", "scripts", name + ".py");
        var (code, output, error) = ChildProcess.Run([Prerequisites.Python, "-B", script, servers], 90);
        if (code != 0 || !output.TrimEnd().EndsWith("OK"))
            Assert.Fail($"{name}.py exited with code {code}.\n{output}\n{error}\n{ensemble.Output()}");
    }
}
