using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.TestKit.Values;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

/// <summary>Enqueues generated arguments, and runs them with a changed type. The handler sees a plain object, or a report names the cause.</summary>
[Trait("Tier", "Slow")]
public sealed class ArgumentSearch : JobHost
{
    private const string Job = "[QuorateJobName(\"Job\")] public sealed record Job(Value Value) : IQuorateJobArguments;";

    [Fact]
    public Task A_changed_type_keeps_its_meaning_or_is_reported() => SearchAsync((int)Amounts.Seeds(36, 1800), MemberKind.PlainData);

    [Fact]
    public Task An_object_arrives_or_is_reported() =>
        SearchAsync((int)Amounts.Seeds(36, 1800), [.. MemberKind.Objects.SelectMany(static kind => new[] { kind, MemberKind.Number })]);

    [Fact]
    public Task A_change_inside_a_member_is_reported_unless_it_is_harmless()
    {
        (MemberKind, MemberKind)[] all = [.. Redefinitions.Renames, .. Redefinitions.Changes, .. Redefinitions.Harmless];
        return SearchAsync((int)Amounts.Seeds(1, 20) * all.Length, MemberKind.PlainData, all);
    }

    private static void Judge(TypeChange change, bool isStrict, string? seen, string reports)
    {
        var draft = change.Draft;
        string[] objects =
        [
            .. draft
                .Members.Where(static one => MemberKind.Objects.Contains(one.Kind))
                .SelectMany(static one => new[] { one.Name, $"as {one.Kind.Type}." }),
        ];
        string[] changed = draft.Change is Change.None or Change.Reorder or Change.AddOptional
            ? []
            : [.. new[] { draft.Old?.Name, draft.New?.Name }.OfType<string>()];
        bool hasValue = draft.Old?.Kind.Type.EndsWith('?') == false;
        var kinds = (draft.Old?.Kind, draft.New?.Kind);
        bool isRename = (draft.Change == Change.Rename && hasValue) || Redefinitions.Renames.Any(one => one == kinds);
        bool hasNewMeaning =
            isRename
            || Redefinitions.Changes.Any(one => one == kinds)
            || draft.Change is Change.AddRequired or Change.InsertEnumValue
            || (draft.Change == Change.Remove && hasValue);
        if (reports is "")
        {
            Assert.Equal(change.Expected, seen);
            Assert.False(hasNewMeaning, "The change was not reported.");
            return;
        }
        Assert.False(Redefinitions.Harmless.Any(one => one == kinds), $"A harmless change was reported: {reports}");
        Assert.True(
            objects.Concat(changed).Any(name => reports.Contains(name, StringComparison.OrdinalIgnoreCase)),
            $"The report names no cause: {reports}"
        );
        Assert.True(seen is null || !(isStrict || isRename), $"The job ran with [{seen}] despite: {reports}");
        if (objects is [] && !isStrict && draft.Change is not (Change.Rename or Change.Retype))
            Assert.NotNull(seen);
    }

    private async Task SearchAsync(int seeds, MemberKind[] kinds, (MemberKind, MemberKind)[]? retypings = null)
    {
        var failures = new ConcurrentBag<string>();
        var run = ((Delegate)RunAsync<Letter, Letter>).Method.GetGenericMethodDefinition();
        var cases = TypeGenerator
            .Generate(seeds, kinds, declarations: Job, retypings: retypings)
            .SelectMany(static _ => Enum.GetValues<QuorateStrictLevel>(), static (change, level) => (change, level))
            .ToList();
        await Parallel.ForEachAsync(cases, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (one, _) =>
        {
            var method = run.MakeGenericMethod(JobOf(one.change.Before), JobOf(one.change.After));
            if (await Record.ExceptionAsync(() => (Task)method.Invoke(this, [one.change, one.level])!) is { } failure)
                failures.Add($"{one.change}, strict level {one.level}: {failure.Message.ReplaceLineEndings(" ")}");
        });
        Assert.True(failures.IsEmpty, $"{failures.Count} of {cases.Count} cases failed:\n{string.Join('\n', failures.Order())}");

        static Type JobOf(Type value) => value.Assembly.GetType($"{value.Namespace}.Job", throwOnError: true)!;
    }

    private async Task RunAsync<TOld, TNew>(TypeChange change, QuorateStrictLevel level)
        where TOld : IQuorateJobArguments
        where TNew : IQuorateJobArguments
    {
        var (log, seen) = (new FakeLogCollector(), new ConcurrentQueue<string>());
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<TimeProvider>(Clock).AddSingleton(seen).AddSingleton(log.CreateLoggerFactory());
        builder.Services.AddQuorateClient(o => (o.ConnectionString, o.Strict) = (Address, level));
        builder
            .Services.AddQuorateJobScope($"{Guid.NewGuid():N}", continuesUnscopedJobs: false)
            .AddQuorateJob<Observer<TNew>, TNew>(static o => o.Parallelism = 1);
        using var host = builder.Build();
        var jobs = host.Services.GetRequiredService<QuorateJobs>();

        var refusal = await Record.ExceptionAsync(() =>
            jobs.EnqueueAsync((TOld)Activator.CreateInstance(typeof(TOld), change.CreateValue())!)
        );
        Assert.True(refusal is null or NotSupportedException or JsonException or QuorateStrictException, refusal?.ToString());
        if (refusal is null)
        {
            await host.StartAsync();
            await Wait.UntilAsync(async () => await jobs.ListAsync() is [{ Pending: 0 } or { Delayed: 1 }]);
            await host.StopAsync();
            await Wait.UntilAsync(() => !seen.IsEmpty || Reports() is not "");
        }

        Judge(change, level != QuorateStrictLevel.None, seen.SingleOrDefault(), refusal?.Message + Reports());

        string Reports() =>
            string.Concat(
                log.GetSnapshot()
                    .Where(static line => line.Level >= LogLevel.Warning && line.Message.Contains("arguments"))
                    .Select(static line => line.Message)
            );
    }

    private sealed class Observer<T>(ConcurrentQueue<string> seen) : IQuorateJob<T>
        where T : IQuorateJobArguments
    {
        public Task RunAsync(T arguments, QuorateJobContext context, CancellationToken cancellationToken)
        {
            seen.Enqueue(TypeChange.Observe(typeof(T).GetProperty("Value")!.GetValue(arguments)!));
            return Task.CompletedTask;
        }
    }
}
