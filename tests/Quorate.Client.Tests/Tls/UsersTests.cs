using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Typed;

namespace Quorate.Client.Tests.Tls;

/// <summary>Tests the authentication and the permissions of typed clients against a real member.</summary>
[Trait("Platform", "NotWine")]
public sealed class UsersTests : IAsyncLifetime
{
    private static readonly string s_secret = SecureMember.Secret;
    private readonly Authority _authority = new();
    private EmbeddedCluster _cluster = null!;
    private string _file = "";

    public async Task InitializeAsync()
    {
        _file = _authority.Write(
            "users",
            $"# comments stay\nann {s_secret} read=orders write=orders hold=jobs\nmachine certificate read=*\n"
                + $"admin {s_secret} read=* write=* hold=*\nreport {s_secret} read=*\nintake {s_secret} write=orders hold=jobs\n"
        );
        _cluster = await SecureMember.StartAsync(_authority, o =>
            (o.Users, o.AuditLog) = (_file, Path.Join(_authority.Directory, "audit"))
        );
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _authority.Dispose();
    }

    private static async Task<string> Refusal(Func<Task> call) => (await Assert.ThrowsAsync<QuorateNotAllowedException>(call)).Message;

    [Fact]
    public async Task A_time_to_live_is_read_by_readers_and_removed_by_writers_with_an_audit_line()
    {
        await using var intake = QuorateClient.Create(_cluster.ConnectionString + ";user=intake;password=right");
        await using var report = QuorateClient.Create(_cluster.ConnectionString + ";user=report;password=right");
        var (written, read) = (intake.GetMap<int, int>("orders"), report.GetMap<int, int>("orders"));
        await written.SetAsync(1, 1, TimeSpan.FromHours(1));
        await Refusal(() => written.GetTimeToLiveAsync(1));
        await Refusal(() => read.RemoveTimeToLiveAsync(1));
        await Refusal(() => report.TransactAsync((tx, token) => tx.RemoveTimeToLiveAsync(read, 1, token)));
        Assert.NotNull((await report.TransactAsync((tx, token) => tx.GetTimeToLiveAsync(read, 1, token)))!.TimeToLive);
        Assert.True(await written.RemoveTimeToLiveAsync(1));

        await _cluster[1].StopAsync();
        string[] lines = await File.ReadAllLinesAsync(Path.Join(_authority.Directory, "audit"));
        Assert.Equal(
            2,
            lines.Count(static line =>
                line.Contains("intake", StringComparison.Ordinal) && line.Contains("map change", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task A_user_lists_only_readable_primitives_and_deletes_only_writable_ones()
    {
        await using var admin = QuorateClient.Create(_cluster.ConnectionString + ";user=admin;password=right");
        await using var ann = QuorateClient.Create(_cluster.ConnectionString + ";user=ann;password=right");
        await using var intake = QuorateClient.Create(_cluster.ConnectionString + ";user=intake;password=right");
        await admin.Groups.CreateAsync("g", new QuorateGroupOptions { Protocol = "gossip" });
        foreach (string name in new[] { "jobs", "orders-1", "prices" })
            await Task.WhenAll(admin.GetCounter(name).AddAsync(1), admin.GetGossip("g").GetCounter(name).AddAsync(1));
        foreach (string group in new[] { "default", "g" })
        {
            Assert.Equal("orders-1", (await ann.GetGroup(group).ListPrimitivesAsync().SingleAsync()).Name);
            Assert.Empty(await intake.GetGroup(group).ListPrimitivesAsync().ToListAsync());
            await Refusal(() => ann.GetGroup(group).DeletePrimitiveAsync(QuoratePrimitiveKind.Counter, "prices"));
            Assert.True(await ann.GetGroup(group).DeletePrimitiveAsync(QuoratePrimitiveKind.Counter, "orders-1"));
        }
        await Refusal(() => ann.DeletePrimitiveAsync(QuoratePrimitiveKind.Custom, "orders/a"));
    }

    [Fact]
    public async Task A_user_can_do_what_its_permissions_allow_and_errors_name_the_missing_permission()
    {
        await using var ann = QuorateClient.Create(_cluster.ConnectionString + ";user=ann;password=right");
        await ann.GetMap<string, string>("orders-2").SetAsync("k", "v");
        Assert.Equal("v", (await ann.GetMap<string, string>("orders-2").GetAsync("k"))!.Value);
        await using (await ann.GetLock("jobs").AcquireAsync()) { }
        Assert.Equal(
            "user ann does not have permission to write map \"prices\"",
            await Refusal(() => ann.GetMap<string, string>("prices").SetAsync("k", "v"))
        );
        Assert.Equal(
            "user ann does not have permission to read map \"prices\"",
            await Refusal(() => ann.GetMap<string, string>("prices").GetAsync("k"))
        );
        Assert.Equal(
            "user ann does not have permission to read map \"prices\"",
            await Refusal(async () =>
            {
                await foreach (var _ in ann.GetMap<string, string>("prices").FollowAsync())
                    break;
            })
        );
        Assert.Equal(
            "user ann does not have permission to hold lock \"orders\"",
            await Refusal(() => ann.GetLock("orders").AcquireAsync())
        );
        await ann.Messages.PublishAsync("orders", 1);
        Assert.Equal(
            "user ann does not have permission to write topic \"prices\"",
            await Refusal(() => ann.Messages.PublishAsync("prices", 1))
        );
        Assert.Equal(
            "user ann does not have permission to read topic \"prices\"",
            await Refusal(() => ann.Messages.SubscribeAsync<int>("prices"))
        );

        // The member reloads the file, and applies it to the connected client.
        await File.WriteAllTextAsync(_file, $"ann {s_secret} read=prices\n");
        var prices = ann.GetMap<string, string>("prices");
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => prices.GetAsync("k")) is not QuorateNotAllowedException);
        Assert.Null(await prices.GetAsync("k"));
        await Refusal(() => ann.GetMap<string, string>("orders").SetAsync("k", "v"));
    }

    [Fact]
    public async Task A_write_only_user_cannot_learn_a_stored_counter_or_entry()
    {
        await using var intake = QuorateClient.Create(_cluster.ConnectionString + ";user=intake;password=right");
        var (counters, map) = (intake.GetCounterMap<string>("orders"), intake.GetMap<string, int>("orders"));
        await counters.SetAsync("k", 1);
        Assert.False(await counters.SetIfAbsentAsync("k", 2));
        Assert.Equal("user intake does not have permission to read countermap \"orders\"", await Refusal(() => counters.AddAsync("k", 0)));
        await Refusal(() => counters.CompareAndSetAsync("k", 1, 2));
        await map.SetManyAsync([new("a", 1), new("b", 2)]);
        await map.RemoveManyAsync(["a"]);
        await Refusal(() => map.GetOrAddAsync("b", 3));
        await Refusal(() => intake.GetMap<string, int>("prices").SetManyAsync([new("a", 1)]));
    }

    /// <summary>The error names the part that is not permitted.</summary>
    [Fact]
    public async Task A_transaction_needs_permission_for_each_of_its_parts()
    {
        await using var ann = QuorateClient.Create(_cluster.ConnectionString + ";user=ann;password=right");
        Task<bool> Write(string first, string second) =>
            ann.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Set(ann.GetMap<string, string>(first), "k", "v");
                    transaction.Set(ann.GetMap<string, string>(second), "k", "v");
                    return Task.FromResult(true);
                }
            );
        Assert.True(await Write("orders", "orders-2"));
        Assert.Equal("user ann does not have permission to write map \"prices\"", await Refusal(() => Write("orders", "prices")));
        await _cluster[1].StopAsync(); // flushes the audit log
        string[] lines = await File.ReadAllLinesAsync(Path.Join(_authority.Directory, "audit"));
        Assert.Contains(
            "\"what\":\"transaction run\",\"name\":\"orders, orders-2\",\"outcome\":\"done\"",
            lines[0],
            StringComparison.Ordinal
        );
        Assert.Contains("\"name\":\"orders, prices\",\"outcome\":\"refused: user ann", lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_only_user_runs_a_transaction_across_partitions()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var admin = QuorateClient.Create(_cluster.ConnectionString + ";user=admin;password=right");
        await using var report = QuorateClient.Create(_cluster.ConnectionString + ";user=report;password=right");
        await admin.Groups.CreateAsync("far", new QuorateGroupOptions { Partitions = 1 }, stop.Token);
        await admin.GetCounter("n").AddAsync(1, stop.Token);
        await admin.GetGroup("far").GetCounter("n").AddAsync(2, stop.Token);
        var (near, far) = (report.GetCounter("n"), report.GetGroup("far").GetCounter("n"));
        foreach (bool hasId in (bool[])[false, true])
        {
            Assert.Equal(
                3,
                await report.TransactAsync(
                    async (transaction, token) =>
                    {
                        if (hasId)
                            await transaction.GetIdAsync(token);
                        return await transaction.GetAsync(near, token) + await transaction.GetAsync(far, token);
                    },
                    stop.Token
                )
            );
        }
        Assert.Equal(3, await admin.GetGroup("far").GetCounter("n").AddAsync(1, stop.Token));
    }

    [Fact]
    public async Task A_user_without_read_permission_writes_one_entry_through_a_fenced_and_a_plain_view()
    {
        await using var intake = QuorateClient.Create(_cluster.ConnectionString + ";user=intake;password=right");
        await using var grant = await intake.GetLock("jobs").AcquireAsync();
        var orders = intake.GetMap<string, int>("orders");
        await intake.TransactAsync(
            (transaction, _) =>
            {
                transaction.Set(orders.FencedBy(grant), "k", 1);
                transaction.Set(orders, "k", 2);
                return Task.FromResult(true);
            }
        );
        await using var report = QuorateClient.Create(_cluster.ConnectionString + ";user=report;password=right");
        Assert.Equal(2, await report.GetMap<string, int>("orders").GetValueOrDefaultAsync("k"));
    }

    [Fact]
    public async Task A_registration_with_a_cancellation_token_reports_a_refused_login()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var ann = QuorateClient.Create(_cluster.ConnectionString + ";user=ann;password=wrong");
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => ann.GetMap<int, int>("orders").RegisterAsync(1, 1, stop.Token));
    }

    [Fact]
    public async Task The_quick_topic_of_a_group_is_permitted_by_its_name_with_the_group()
    {
        await using var ann = QuorateClient.Create(_cluster.ConnectionString + ";user=ann;password=right");
        var topic = ann.GetGroup("far").GetTopic<int>("orders", TopicKind.Quick);
        Assert.Equal("far/orders", topic.Name);
        Assert.Equal("user ann does not have permission to write topic \"far/orders\"", await Refusal(() => topic.PublishAsync(1)));
    }

    [Fact]
    public async Task The_audit_lines_of_a_transaction_across_groups_have_its_id_and_their_groups()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        string id;
        await using (var admin = QuorateClient.Create(_cluster.ConnectionString + ";user=admin;password=right"))
        {
            await admin.Groups.CreateAsync("far", new QuorateGroupOptions { Partitions = 1 }, stop.Token);
            id = await admin.TransactAsync(
                (transaction, token) =>
                {
                    transaction.Add(admin.GetCounter("near"), 1);
                    transaction.Add(admin.GetGroup("far").GetCounter("away"), 1);
                    return transaction.GetIdAsync(token);
                },
                stop.Token
            );
        }
        await _cluster[1].StopAsync(); // flushes the audit log
        string lines = await File.ReadAllTextAsync(Path.Join(_authority.Directory, "audit"));
        string done = "\"outcome\":\"done\",\"zxid\":\"0x[0-9a-f]+\"",
            end = $"\"transaction\":\"{id[..id.LastIndexOf('-')]}\"}}";
        Assert.Matches($"\"transaction prepare\",\"name\":\"away\",{done},\"group\":\"far\",{end}", lines);
        Assert.Matches($"\"transaction decide\",\"name\":\"near\",{done},{end}", lines);
    }

    [Fact]
    public async Task The_mark_of_a_fence_from_another_partition_is_audited_as_done()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using (var admin = QuorateClient.Create(_cluster.ConnectionString + ";user=admin;password=right"))
        {
            await admin.Groups.CreateAsync("far", new QuorateGroupOptions { Partitions = 1 }, stop.Token);
            await using var grant = await admin.GetGroup("far").GetLock("night").AcquireAsync(stop.Token);
            Assert.Null(await admin.GetMap<string, string>("orders").FencedBy(grant).GetAsync("k", stop.Token));
        }
        await _cluster[1].StopAsync(); // flushes the audit log
        string lines = await File.ReadAllTextAsync(Path.Join(_authority.Directory, "audit"));
        Assert.Contains("\"what\":\"map mark\",\"name\":\"orders\",\"outcome\":\"done\",\"zxid\"", lines, StringComparison.Ordinal);
        Assert.DoesNotContain("unconfirmed", lines, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "authentication is required: configure the client with a user name and password")]
    [InlineData(";user=ann;password=wrong", "the user does not exist or the password is wrong: ann")]
    [InlineData(";user=bob;password=right", "the user does not exist or the password is wrong: bob")]
    public async Task A_failed_login_is_reported_at_once_even_to_calls_that_would_wait_indefinitely(string options, string message)
    {
        await using var client = QuorateClient.Create(_cluster.ConnectionString + options);
        using var cancellation = new CancellationTokenSource();
        Assert.Equal(message, await Refusal(() => client.GetLock("jobs").AcquireAsync(cancellation.Token)));
        Assert.Equal(message, await Refusal(() => client.GetMap<string, string>("orders").SetAsync("k", "v", cancellation.Token)));
    }

    [Fact]
    public async Task The_audit_log_records_the_user_and_the_change()
    {
        await using (var ann = QuorateClient.Create(_cluster.ConnectionString + ";user=ann;password=right"))
        {
            await ann.GetMap<string, string>("orders").SetAsync("k", "v");
            await Refusal(() => ann.GetMap<string, string>("prices").SetAsync("k", "v"));
        }
        await _cluster[1].StopAsync(); // flushes the audit log
        string[] lines = await File.ReadAllLinesAsync(Path.Join(_authority.Directory, "audit"));
        Assert.Equal(2, lines.Length);
        Assert.Contains("\"who\":\"ann\"", lines[0], StringComparison.Ordinal);
        Assert.Contains(
            "\"what\":\"map change\",\"name\":\"orders\",\"outcome\":\"done\",\"zxid\":\"0x",
            lines[0],
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"name\":\"prices\",\"outcome\":\"refused: user ann does not have permission to write map",
            lines[1],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_certificate_names_its_user()
    {
        string own = _authority.Issue("machine");
        await using var client = QuorateClient.Create($"{_cluster[1].SecureClients};tlsAuthority={_authority.File};tlsCertificate={own}");
        Assert.Null(await client.GetMap<string, string>("any").GetAsync("k"));
        Assert.Equal(
            "user machine does not have permission to write map \"any\"",
            await Refusal(() => client.GetMap<string, string>("any").SetAsync("k", "v"))
        );
    }

    [Theory]
    [InlineData("ann", "a line must have the form NAME SECRET [PERMISSIONS]")]
    [InlineData("ann plain", "the secret is invalid: create it with `quorate user add`")]
    [InlineData("ann - own=x", "'own=x' is not read=, write=, hold= or manage= followed by name prefixes")]
    [InlineData("ann - 3=x", "'3=x' is not read=, write=, hold= or manage= followed by name prefixes")]
    public void An_invalid_line_is_refused_with_the_reason(string line, string message)
    {
        Assert.Null(UserLine.Read(line, out string error));
        Assert.Equal(message, error);
    }

    [Fact]
    public void A_line_is_read_as_it_was_written()
    {
        var line = new UserLine("ann", s_secret, [("a", Right.Read), ("b/", Right.Read), ("*", Right.Hold)]);
        Assert.Equal($"ann {s_secret} read=a,b/ hold=*", line.ToString());
        Assert.Equal(line.ToString(), UserLine.Read(line.ToString(), out _)!.ToString());
        Assert.True(UserLine.Matches(line.Secret, "right"));
        Assert.False(UserLine.Matches(line.Secret, "wrong"));
    }
}
