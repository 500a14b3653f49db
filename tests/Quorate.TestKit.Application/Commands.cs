namespace Quorate.TestKit.Application;

/// <summary>Runs the commands on standard input, and prints what happens to the work that they start.</summary>
internal sealed class Commands(QuorateClient client, CancellationToken stopping)
{
    private readonly List<object> _kept = [];
    private readonly MachineCommands _machine = new(client);
    private Action? _cancelRegistration;

    /// <summary>Gets or sets the function that asks an embedded member for its status.</summary>
    public Func<Task>? ReadStatus { get; set; }

    public void ReadInput()
    {
        for (int number = 1; Console.ReadLine() is { } line; number++)
        {
            try
            {
                RunAsync(line.Split(' ')).GetAwaiter().GetResult();
                Print($"command {number} succeeded");
            }
            catch (Exception failure)
            {
                Print($"command {number} failed: {failure}");
            }
        }
    }

    private static void Print(string text) => new Announcement(text).Print();

    private Task RunAsync(string[] command) =>
        command switch
        {
            ["set", var map, var key] => client.GetMap<string, byte[]>(map).SetAsync(key, [1], stopping),
            ["lock", var name] => LockAsync(name, blocks: false),
            ["lock-and-block", var name] => LockAsync(name, blocks: true),
            ["lead", var name] => Keep(LeadAsync(name)),
            ["follow", var map] => Keep(FollowAsync(map)),
            ["register", var map] => Keep(RegisterAsync(map)),
            ["cancel"] => CancelRegistration(),
            ["work", var queue] => Keep(WorkAsync(queue)),
            ["machine", "load", var queries] => Keep(_machine.LoadAsync(readsLocally: queries == "local")),
            ["machine", .. var rest] => _machine.RunAsync(rest),
            ["status"] => ReadStatus!(),
            ["soak", var groups, var connectionString] => Soak.RunAsync(client, connectionString, int.Parse(groups)),
            ["measure"] => Task.Run(static () => Print(Usage.Describe())),
            _ => throw new ArgumentException("There is no such command.", nameof(command)),
        };

    private Task Keep(Task background)
    {
        _kept.Add(background.ContinueWith(static ended => Print($"ended: {ended.Exception}"), TaskScheduler.Default));
        return Task.CompletedTask;
    }

    private async Task LockAsync(string name, bool blocks)
    {
        var grant = await client.GetLock(name).AcquireAsync(stopping);
        var lost = new Announcement("lost " + name);
        grant.Lost.Register(() =>
        {
            lost.Print();
            Thread.Sleep(blocks ? Timeout.Infinite : 0);
        });
        _kept.Add(grant);
    }

    private Task LeadAsync(string name)
    {
        var (leading, lost) = (new Announcement("leading " + name), new Announcement("lost " + name));
        return client
            .GetElection(name)
            .RunAsync(
                (_, over) =>
                {
                    var term = Task.Delay(Timeout.Infinite, over);
                    over.Register(lost.Print);
                    leading.Print();
                    return term;
                },
                stopping
            );
    }

    private async Task FollowAsync(string map)
    {
        var (following, last) = (new Announcement("following " + map), new Announcement("saw the last key of " + map));
        await foreach (var entries in client.GetMap<string, byte[]>(map).FollowAsync(stopping))
            (entries.ContainsKey("last") ? last : following).Print();
    }

    private async Task RegisterAsync(string map)
    {
        using var canceled = new CancellationTokenSource();
        _cancelRegistration = canceled.Cancel;
        try
        {
            _kept.Add(await client.GetMap<string, byte[]>(map).RegisterAsync("registered", [1], canceled.Token));
        }
        catch (OperationCanceledException)
        {
            Print("canceled the registration");
        }
    }

    private Task CancelRegistration()
    {
        _cancelRegistration!();
        return Task.CompletedTask;
    }

    private Task WorkAsync(string queue) =>
        client
            .GetWorkQueue<string>(queue)
            .RunAsync(
                1,
                static (item, _) =>
                {
                    Print("worked on " + item.Value);
                    return Task.CompletedTask;
                },
                stopping
            );
}
