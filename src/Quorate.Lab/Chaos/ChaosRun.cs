using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;
using Quorate.Lab.Chaos.Clients;
using Quorate.Lab.Chaos.Members;
using Quorate.Lab.Chaos.Proxy;
using Quorate.Simulation;
using Quorate.Simulation.Checkers;

namespace Quorate.Lab.Chaos;

/// <summary>
/// Runs one chaos test: starts a cluster behind the proxy, applies load and faults, and heals it. It then checks that all requests
/// complete, ephemeral nodes disappear, replicas are equal and the history is linearizable.
/// </summary>
internal sealed class ChaosRun(Ensemble ensemble, ChaosOptions options, Action<string> say, CancellationToken cancelled)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(90);

    public Ensemble Ensemble => ensemble;

    public Tally Tally { get; } = new();

    public int Strikes { get; private set; }

    public int Signalled { get; private set; }

    public double Seconds { get; private set; }

    public string? LeftOut { get; private set; }

    public void Play()
    {
        long began = Stopwatch.GetTimestamp();
        try
        {
            using var proxies = new Proxies(ensemble.Count, ensemble.Routes, ensemble.WhoDials);
            using var clients = new ClientWorld(ensemble, Tally, options.Seed);
            for (int i = 0; i < ensemble.Count; i++) ensemble.Start(i);
            Strike(proxies, clients);
            if (proxies.Failure is { } failure) throw new CommandException($"the proxy event loop failed: {failure}", 1);
        }
        catch (BreachException breach)
        {
            Tally.Broke(breach);
        }
        finally
        {
            ensemble.Dispose();
            Seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        }
    }

    private void Strike(Proxies proxies, ClientWorld clients)
    {
        using var weather = new Weather(proxies, clients, Tally, options.Seed ^ 0x3EA7);
        var probes = Enumerable.Range(0, ensemble.Count).Select(i => new Probe(clients, i, ensemble.ClientOf(i).ToString())).ToList();
        var hand = new Hand(ensemble, clients, probes, weather, Tally, options, say, cancelled);
        try
        {
            hand.WaitUntilAllServe();
            Prepare(clients, probes);
            weather.Start();
            hand.Play();
            weather.Calm();
            hand.WaitUntilAllServe();
        }
        finally
        {
            (Strikes, Signalled, LeftOut) = (hand.Strikes, hand.Signalled, hand.LeftOut);
        }
        Finish(clients, probes);
        Judge(clients, LookAtAll(clients));
    }

    private void Prepare(ClientWorld clients, List<Probe> probes)
    {
        clients.Do(() =>
        {
            foreach (string path in (string[])["", "/r", "/seq", "/locks", "/flags", "/probe", "/bulk"]) clients.Steward.Want(ClientWorld.Root + path, []);
            clients.Start();
        });
        WaitFor(() => clients.Ask(() => clients.Steward.Idle), "the initial nodes were not created");
        clients.Do(() =>
        {
            for (int i = 0; i < ensemble.Count; i++) clients.Steward.Want(Probe.PathOf(i), []);
            clients.Registers.Prepare();
            clients.Parents.Prepare();
            foreach (var probe in probes) clients.Add(probe);
        });
        WaitFor(() => clients.Ask(() => clients.Steward.Idle && clients.Registers.IsReady && clients.Parents.IsReady),
            "the initial nodes were not created");
        clients.Do(() =>
        {
            for (int i = 0; i < options.Clients; i++) clients.AddClient();
            clients.Loaded = true;
        });
    }

    /// <summary>Everything outstanding completes; half of the sessions are closed, the others left to die.</summary>
    private void Finish(ClientWorld clients, List<Probe> probes)
    {
        say($"{ensemble.Name}: waiting for outstanding requests");
        clients.Do(() =>
        {
            clients.Loaded = false;
            foreach (var client in clients.Clients) client.Finish();
        });
        if (!TryWaitFor(() => clients.Ask(() => clients.Clients.All(c => c.Done))))
            throw new BreachException("Progress", "not everything outstanding completed: " + clients.Ask(() => string.Join("; ", clients.Clients.Where(c => !c.Done).Select(c => c.Words))));
        clients.Do(() =>
        {
            foreach (var client in clients.Clients)
                if (!client.Gone) client.Leave(orderly: client.Number % 2 == 0);
            foreach (var probe in probes) probe.Leave(orderly: true);
        });
        WaitFor(() => clients.Ask(() => clients.Steward.Idle), "node creation did not finish");
        WaitFor(() => LookAt(clients, 0, ClientWorld.Root + "/locks").Count == 1, "nodes of sessions that ended are still there", "EphemeralGone");
    }

    private SortedDictionary<string, string> LookAt(ClientWorld clients, int member, string root)
    {
        var look = clients.Ask(() =>
        {
            var actor = new Look(clients, ensemble.ClientOf(member).ToString(), root);
            clients.Add(actor);
            return actor;
        });
        if (!look.Done.Wait(s_timeout)) throw new BreachException("Progress", string.Create(CultureInfo.InvariantCulture, $"member {member + 1} could not be read"));
        return look.Done.Result;
    }

    private List<SortedDictionary<string, string>> LookAtAll(ClientWorld clients)
    {
        say($"{ensemble.Name}: reading every replica");
        return [.. Enumerable.Range(0, ensemble.Count).Select(i => LookAt(clients, i, ClientWorld.Root))];
    }

    private void Judge(ClientWorld clients, List<SortedDictionary<string, string>> trees)
    {
        say($"{ensemble.Name}: judging");
        var tree = new TreeChecker();
        Try(() =>
        {
            for (int i = 0; i < trees.Count; i++) tree.Saw(i + 1, trees[i]);
        });
        JudgeNumbers(clients, trees);
        var registers = clients.RegisterHistory;
        for (int key = 0; key < clients.Registers.End; key++)
            for (int i = 0; i < trees.Count; i++)
            {
                if (!trees[i].TryGetValue(ClientWorld.RegisterPath(key), out string? shown)) throw new BreachException("NothingAcknowledgedLost", $"register {key} is gone at member {i + 1}");
                var (version, value) = Look.RegisterIn(shown);
                registers.Add(new Operation { Client = -1 - i, Key = key, Kind = VersionedModel.Read, Called = clients.NextOrder(), Returned = clients.NextOrder(), Output = value, Output2 = version });
            }
        for (int key = 0; key < clients.Flags.End; key++)
            for (int i = 0; i < trees.Count; i++)
                clients.FlagHistory.Add(new Operation { Client = -1 - i, Key = key, Kind = PresenceModel.Look, Called = clients.NextOrder(), Returned = clients.NextOrder(), Output = trees[i].ContainsKey(ClientWorld.FlagPath(key)) ? 1 : 0 });
        JudgeOrder(new VersionedModel(), registers, clients.Registers.End, "registers");
        JudgeOrder(new PresenceModel(), clients.FlagHistory, clients.Flags.End, "nodes created and deleted");
        Try(clients.Ephemerals.Check);
        Tally.Checked.Add(("EphemeralLives, EphemeralGone", Words(clients.Ephemerals.Looks, "reads after a sync")));
        Tally.Checked.Add(("LockExclusion, FencingGrows", Words(clients.LockOwners.Owned, "ownerships")));
        Tally.Checked.Add(("EventOnce, EventBeforeReply, EventNotEarly, EventInOrder", Words(clients.Clients.Sum(c => c.Events), "events")));
        Tally.Checked.Add(("ZxidMonotone, VersionMonotone, ReadsAfterOwnWrites", Words(Tally.Acknowledged, "replies")));
        Tally.Checked.Add(("ReplicasEqual", string.Create(CultureInfo.InvariantCulture, $"{tree.Nodes:#,0} nodes at {ensemble.Count} members")));
    }

    private void JudgeNumbers(ClientWorld clients, List<SortedDictionary<string, string>> trees)
    {
        foreach (var tree in trees)
        {
            var found = new List<(long, long)>();
            string prefix = ClientWorld.Root + "/seq/";
            foreach (string path in tree.Keys)
            {
                int slash = path.LastIndexOf('/');
                if (!path.StartsWith(prefix, StringComparison.Ordinal) || slash < prefix.Length) continue;
                var (number, place) = ChaosClient.NumberIn(path[(slash + 1)..]);
                found.Add((number, (long.Parse(path.AsSpan(prefix.Length, slash - prefix.Length), CultureInfo.InvariantCulture) << 32) + place));
            }
            Try(() => clients.Once.Check(found, clients.NextOrder()));
        }
        Tally.Checked.Add(("ExactlyOnce, ClientOrder, NothingAcknowledgedLost", Words(clients.Once.Acknowledgements, "acknowledged numbered nodes")));
    }

    private void JudgeOrder(ISequentialModel model, List<Operation> history, int keys, string what)
    {
        var result = Linearizability.Check(model, history, out var broken);
        if (result == Verdict.Broken) Tally.Broke(new BreachException("Linearizable", string.Join("\n  ", broken.OrderBy(o => o.Called).Prepend((object)$"no order explains key {broken[0].Key} of the {what}:"))));
        Tally.Checked.Add(("Linearizable: " + what, string.Create(CultureInfo.InvariantCulture, $"{history.Count:#,0} operations on {keys:#,0} keys{(result == Verdict.Undecided ? ", not all decided" : "")}")));
    }

    private void Try(Action judge)
    {
        try
        {
            judge();
        }
        catch (BreachException breach)
        {
            Tally.Broke(breach);
        }
    }

    private static string Words(long count, string what) => string.Create(CultureInfo.InvariantCulture, $"{count:#,0} {what}");

    private bool TryWaitFor(Func<bool> condition)
    {
        for (long start = Stopwatch.GetTimestamp(); !condition(); Thread.Sleep(20))
        {
            cancelled.ThrowIfCancellationRequested();
            if (Stopwatch.GetElapsedTime(start) > s_timeout) return false;
        }
        return true;
    }

    private void WaitFor(Func<bool> condition, string otherwise, string promise = "Progress")
    {
        if (!TryWaitFor(condition)) throw new BreachException(promise, $"{otherwise} after {s_timeout.TotalSeconds} s");
    }
}
