using Quorate.Interop.Tests.Kazoo;

namespace Quorate.Interop.Tests.Clients;

/// <summary>Runs a session in each of ZooKeeper's command-line clients for C and Java, and checks their output in order.</summary>
[Collection(ForeignClients.Name)]
public sealed class ClientsTests(ThreeMembers three)
{
    private static int _n;

    private static readonly ChildOptions s_options = new() { Environment = [("CLIENT_JVMFLAGS", Java.ShortRunFlags)] };

    [NeedsFact(Needs.CommandLineC)]
    public void Cli_mt_completes_a_session()
    {
        Prerequisites.Require(Needs.CommandLineC);
        var p = "/cli-mt-" + Interlocked.Increment(ref _n);
        var text = Session(
            80,
            ("Got a new session id: 0x", $"{p}/a: rc = 0\n"),
            [Prerequisites.CliMt, three.Ensemble.Servers],
            [
                $"create {p}",
                $"create {p}",
                $"create2 {p}/two",
                $"create +s {p}/s-",
                $"create +e {p}/e",
                $"create +es {p}/es-",
                $"create +t=100000 {p}/t",
                $"set {p} hello",
                $"get {p}",
                $"wexists {p}",
                $"set {p} again",
                $"exists {p}",
                $"ls {p}",
                $"ls2 {p}",
                $"sync {p}",
                $"delete {p}",
                $"delete {p}/two",
                $"get {p}/two",
                $"aget {p}",
                $"aset {p} async",
                $"get {p}",
                $"acreate {p}/a",
                $"adelete {p}/a",
                "addauth digest u:p",
                "myid",
            ]
        );
        InOrder(
            text,
            "CONNECTED_STATE",
            "Got a new session id: 0x",
            $"[{p}]: rc = 0",
            $"name = {p}",
            $"[{p}]: rc = -110",
            $"[{p}/two]: rc = 0",
            "version=0\taversion=0",
            "ephemeralOwner = 0",
            $"name = {p}/s-0000000001",
            $"name = {p}/e",
            $"name = {p}/es-0000000003",
            $"name = {p}/t",
            $"{p}: rc = 0",
            "version=1\taversion=0",
            "value_len = 5",
            "hello",
            $"Watcher CHANGED_EVENT state = CONNECTED_STATE for path {p}",
            "version=2\taversion=0",
            $"{p}: rc = -111",
            $"{p}/two: rc = 0",
            $"{p}/two: rc = -101",
            "value_len = 5",
            "again",
            "version=3\taversion=0",
            "value_len = 5",
            "async",
            $"name = {p}/a",
            $"{p}/a: rc = 0",
            "Quitting..."
        );
        foreach (var name in new[] { "\ttwo\n", "\ts-0000000001\n", "\te\n", "\tes-0000000003\n", "\tt\n" })
            Assert.Contains(name, text);
    }

    [NeedsFact(Needs.CommandLineJava)]
    public void ZkCli_completes_a_session()
    {
        Prerequisites.Require(Needs.CommandLineJava);
        var p = "/zkcli-" + Interlocked.Increment(ref _n);
        var text = Session(
            20,
            ("state:SyncConnected type:None", "[config, quota]"),
            ["/bin/bash", Prerequisites.ZkCli, "-server", three.Ensemble.Servers],
            [
                $"create {p} hello",
                $"create {p} again",
                $"create -e {p}/e x",
                $"create -s {p}/s- x",
                $"create -c {p}/k",
                $"create -t 100000 {p}/t x",
                $"get -s {p}",
                $"set -v 0 {p} bye",
                $"set -v 0 {p} bad",
                $"ls {p}",
                $"ls -R {p}",
                $"stat {p}",
                $"getAcl {p}",
                "addauth digest u:p",
                "whoami",
                $"create {p}/sec x auth:u:p:cdrwa",
                $"getAcl {p}/sec",
                $"addWatch -m PERSISTENT {p}",
                $"create {p}/new 1",
                $"sync {p}", // completes on the client's event thread, after that thread has printed the event
                $"removewatches {p}",
                $"getAllChildrenNumber {p}",
                $"getEphemerals {p}",
                $"sync {p}",
                $"delete {p}/new",
                $"delete {p}/new",
                $"delete {p}",
                $"deleteall {p}",
                $"ls {p}",
                "ls /zookeeper",
            ]
        );
        InOrder(
            text,
            "state:SyncConnected type:None",
            $"Created {p}\n",
            $"Node already exists: {p}",
            $"Created {p}/e",
            $"Created {p}/s-0000000001",
            $"Created {p}/k",
            $"Created {p}/t",
            "hello",
            "cversion = 4",
            "dataVersion = 0",
            "aclVersion = 0",
            "ephemeralOwner = 0x0",
            "dataLength = 5",
            "numChildren = 4",
            $"version No is not valid : {p}",
            "[e, k, s-0000000001, t]",
            $"{p}\n{p}/e\n{p}/k\n{p}/s-0000000001\n{p}/t\n",
            "dataVersion = 1",
            "dataLength = 3",
            "'world,'anyone\n: cdrwa",
            "Auth scheme: User",
            "digest: u",
            $"Created {p}/sec",
            "'digest,'u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=\n: cdrwa",
            $"type:NodeChildrenChanged path:{p}",
            "6\n",
            $"[{p}/e]",
            "Sync is OK",
            $"Node does not exist: {p}/new",
            $"Node not empty: {p}",
            $"Node does not exist: {p}",
            "[config, quota]"
        ); // its last event, "Closed", races with the exit of the process
        // Another thread prints this, so its position varies.
        Assert.Contains("type:PersistentWatchRemoved", text, StringComparison.Ordinal);
    }

    [NeedsFact(Needs.CommandLineJava)]
    public void ZkCli_exits_with_the_result_of_a_single_command()
    {
        var p = "/zkcli-one-" + Interlocked.Increment(ref _n);
        int Code(params string[] command) =>
            ChildProcess.Run(["/bin/bash", Prerequisites.ZkCli, "-server", three.Ensemble.Servers, .. command], options: s_options).Code;
        Assert.Equal([0, 1], [Code("create", p, "x"), Code("create", p, "x")]);
        if (Amounts.Full)
            Assert.Equal([0, 1], [Code("get", p), Code("get", p + "/none")]);
    }

    /// <summary>Types the lines into a client, and returns its output.</summary>
    /// <param name="pauseMs">The pause after each line, in which the client's other threads print their results.</param>
    /// <param name="markers">The output that shows that the client has connected, and that it has completed its last request.</param>
    private static string Session(int pauseMs, (string Connected, string Completed) markers, string[] program, string[] lines)
    {
        using var client = ChildProcess.Start(
            ["/bin/sh", "-c", "exec \"$@\" 2>&1", "sh", .. program],
            s_options with
            {
                KeepInputOpen = true,
            }
        );
        client.WaitForOutput(markers.Connected);
        foreach (string line in lines)
        {
            client.WriteLine(line);
            Thread.Sleep(pauseMs);
        }
        client.WaitForOutput(markers.Completed);
        client.WriteLine("quit");
        Assert.True(client.WaitForExitCode() == 0, client.Tail());
        return client.Output;
    }

    private static void InOrder(string text, params string[] fragments)
    {
        var at = 0;
        foreach (var f in fragments)
        {
            var next = text.IndexOf(f, at, StringComparison.Ordinal);
            Assert.True(next >= 0, "Missing or out of order: " + f + "\n--- output\n" + text);
            at = next + f.Length;
        }
    }
}
