namespace Quorate.Interop.Tests.Typed;

/// <summary>Checks that every command finds the cluster from <c>--servers</c> or <c>QUORATE_SERVERS</c>.</summary>
public sealed class ServersOptionTests
{
    private static readonly ClusterOptions s_inMemory = new() { Arguments = ["--storage", "memory"] };

    [Fact]
    public void Commands_find_the_cluster_with_and_without_a_quorum()
    {
        using var cluster = ProcessCluster.Start(3, s_inMemory);
        string nowhere = $"127.0.0.1:{Ports.Free()}";
        Expect(0, "", cluster.Servers, "map", "put", "colors", "sky", "blue");
        Expect(0, "blue", nowhere, "map", "get", "colors", "sky", "--servers", cluster.Servers);
        Expect(0, "member 3", $" {nowhere}, {cluster.Servers};sessionTimeout=5s", "members");
        Expect(0, "done", cluster.Follower().Address, "transfer-leadership");
        cluster.WaitUntilAllServe();
        Expect(0, "", nowhere, "status", "--http", cluster[0].HttpAddress);
        Expect(2, "one member at a time", $"{nowhere},{cluster[0].Address}", "status", "--safe-to-stop");

        cluster[0].Kill();
        cluster[1].Pause();
        cluster.WaitUntil(() => !cluster[2].FourLetterWord("srvr").Contains("Mode:"), "member 3 has stopped serving");
        string text = Expect(1, $"{cluster[0].Address}: Connection refused", nowhere, "status", "--json", "--servers", cluster.Servers);
        Assert.Contains($"{cluster[1].Address}: the request timed out", text, StringComparison.Ordinal);
        Assert.Matches("\"serving\": ?false", text);
    }

    [Fact]
    public void The_variable_is_named_in_errors_and_its_password_is_never_printed()
    {
        const string Value = "host:port;user=ann;password=hunter2";
        string text =
            Expect(2, "QUORATE_SERVERS: ", Value, "status")
            + Expect(2, "QUORATE_SERVERS: ", Value, "map", "get", "a", "b")
            + Expect(0, "QUORATE_SERVERS", Value, "map", "get", "--help")
            + Expect(2, "QUORATE_SERVERS: ", Value, "bench", "set");
        Assert.DoesNotContain("hunter2", text, StringComparison.Ordinal);
        Assert.DoesNotContain("QUORATE_SERVERS", Expect(0, "", Value, "settings"), StringComparison.Ordinal);
    }

    [NeedsFact(Needs.Namespaces)]
    public void A_loopback_address_of_another_machine_is_not_taken_for_the_local_member()
    {
        Deploy.Container local = Alone("local", "127.0.0.1:8080");
        Deploy.Container[] members = [local, Alone("remote", "127.0.0.1:8080"), Alone("closed", "none")];
        using var containers = new Deploy.Containers(members);
        containers.Start(members);

        containers.Exec(local, "quorate", "status", "--servers", "local");
        Assert.Contains("belongs to another member", StatusOf("remote"), StringComparison.Ordinal);
        Assert.Contains("has no HTTP port", StatusOf("closed"), StringComparison.Ordinal);

        string StatusOf(string host) => containers.TryExec(local, "quorate", "status", "--servers", host).Text;

        static Deploy.Container Alone(string host, string http) =>
            new(host, ["QUORATE_STORAGE=memory", "QUORATE_HTTP=" + http], [], [(host, "/var/lib/quorate")]);
    }

    private static string Expect(int code, string text, string variable, params string[] arguments)
    {
        var result = ChildProcess.Run(
            [arguments[0] == "bench" ? TestedCommand.Managed : TestedCommand.Path, .. arguments],
            options: new ChildOptions { Environment = [("QUORATE_SERVERS", variable)] }
        );
        string printed = result.Output + result.Error;
        Assert.True(result.Code == code && printed.Contains(text, StringComparison.Ordinal), $"exit code {result.Code}: {printed}");
        return printed;
    }
}
