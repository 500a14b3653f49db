using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Runbooks;

/// <summary>Follows ZooKeeper's operating procedures on ZooKeeper and on Quorate, and expects the same results.</summary>
public sealed class RunbookTests : IDisposable
{
    private const string Node = "/zookeeper/config";
    private const int Reconfig = 16;
    private const int DataChanged = 3;
    private const int BadArguments = -8;

    private RunbookServer[] _servers = [];

    [NeedsTheory(Needs.ZooKeeper), InlineData(false), InlineData(true)]
    public void One_reconfig_swaps_a_server_and_an_empty_one_fires_the_watch(bool isQuorate)
    {
        var (old, fourth) = Start(isQuorate, allowsReconfig: true);
        var leader = old.Single(static server => server.Role() == "leader");
        var leaving = old.First(server => server != leader);
        using var session = new RawSession(leader.Port, 30_000);

        AssertChanges(session, Body(null, null, null), old);
        AssertChanges(session, Body("", "", null), old);
        AssertChanges(session, Body(leader.Line, "77", null), old);
        AssertChanges(session, Body(null, null, ListOf(old)), old);
        Assert.Equal(BadArguments, session.Call(Reconfig, Body(null, null, "")).Err);

        leaving.Kill();
        RunbookServer[] swapped = [.. _servers.Where(server => server != leaving)];
        AssertChanges(session, Body(fourth.Line, $"{leaving.Id}", null), swapped);
        AssertChanges(session, Body(null, null, ListOf(old)), old);
        AssertChanges(session, Body(null, null, ListOf(swapped)), swapped);
        fourth.Listed = swapped;
        fourth.Start();
        fourth.Process.WaitUntil(() => fourth.Role() == "follower");
    }

    [NeedsTheory(Needs.ZooKeeper), InlineData(false), InlineData(true), Trait("Tier", "Full")]
    public void Edited_files_swap_a_server_with_the_commands_that_the_status_names(bool isQuorate)
    {
        var (old, fourth) = Start(isQuorate, allowsReconfig: false);
        RunbookServer[] swapped = [old[0], old[1], fourth];
        old[2].Kill();
        Array.ForEach(swapped, server => server.Listed = swapped);
        fourth.Start();
        old[0].Restart();
        old[1].Restart();

        if (isQuorate)
        {
            Wait.Until(() => swapped.All(static server => CommandsOf(server).Length == 3), details: () => Status(old[0]) + Status(fourth));
            Assert.Equal(ListOf(old), StoredList(old[0]));
            foreach (string command in CommandsOf(fourth))
                Wait.Until(() => Run(command.Split(' ')[1..]).Code == 0, command);
            Wait.Until(() => swapped.All(static server => Status(server).Contains("all 3 members are up to date")));
        }

        fourth.WaitUntilServing();
        Assert.Equal(ListOf(swapped), StoredList(fourth));
        old[0].Kill();
        old[1].Restart();
    }

    [NeedsTheory(Needs.ZooKeeper), InlineData(false), InlineData(true), Trait("Tier", "Full")]
    public void A_rolling_restart_raises_the_request_limit(bool isQuorate)
    {
        var (servers, _) = Start(isQuorate, allowsReconfig: false);
        foreach (var server in servers)
        {
            server.MaxBuffer = "0x9fffff";
            server.Restart();
        }
        foreach (var server in servers)
        {
            server.WaitUntilServing();
            using var session = new RawSession(server.Port, 30_000);
            Wait.Until(() => session.Call(Op.Create, Op.CreateBody($"/n{server.Id}", new byte[8_000_000], Acl.Open, 0), 30).Err == 0);
            Assert.Equal(8_000_000, new JuteReader(session.CallOrThrow(Op.GetData, Op.PathWatch("/n1", false)).Body).Buffer()!.Length);
        }
    }

    public void Dispose() => Array.ForEach(_servers, static server => server.Dispose());

    private (RunbookServer[] Running, RunbookServer Fourth) Start(bool isQuorate, bool allowsReconfig)
    {
        _servers = [.. Enumerable.Range(1, 4).Select(id => new RunbookServer(id, isQuorate) { AllowsReconfig = allowsReconfig })];
        var running = _servers[..3];
        foreach (var server in running)
        {
            server.Listed = running;
            server.Start();
        }
        Array.ForEach(running, static server => server.WaitUntilServing());
        return (running, _servers[3]);
    }

    private static byte[] Body(string? add, string? remove, string? all) =>
        new JuteWriter().String(add).String(remove).String(all).Long(-1).ToArray();

    private static string ListOf(RunbookServer[] servers) => string.Join(',', servers.Select(static server => server.Line));

    private static (string List, long Version) Parse(Reply reply)
    {
        string[] parts = new JuteReader(reply.Body).String()!.Split("\nversion=");
        return (parts[0].Replace('\n', ','), Convert.ToInt64(parts[1], 16));
    }

    private static string StoredList(RunbookServer server)
    {
        using var session = new RawSession(server.Port);
        return Parse(session.CallOrThrow(Op.GetData, Op.PathWatch(Node, false))).List;
    }

    private static void AssertChanges(RawSession session, byte[] request, RunbookServer[] expected)
    {
        session.Events.Clear();
        var before = Parse(session.CallOrThrow(Op.GetData, Op.PathWatch(Node, true)));
        var after = Parse(session.CallOrThrow(Reconfig, request));
        Assert.Equal(ListOf(expected), after.List);
        Assert.True(after.Version > before.Version);
        Assert.Equal((DataChanged, Node), Assert.Single(session.Events));
    }

    private static ProcessResult Run(params string[] arguments) => ChildProcess.Run([TestedCommand.Path, .. arguments]);

    private static string Status(RunbookServer server)
    {
        var result = Run("status", "--servers", server.Address);
        return result.Output + result.Error;
    }

    private static string[] CommandsOf(RunbookServer server) =>
        [.. Status(server).Split('`').Where(static part => part.StartsWith("quorate members ", StringComparison.Ordinal))];
}
