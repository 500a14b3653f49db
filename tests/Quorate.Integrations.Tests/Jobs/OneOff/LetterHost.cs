using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

[QuorateJobName("Letter")]
public sealed record Letter(string To) : IQuorateJobArguments;

/// <summary>Runs instances of an application with the one-off job Letter.</summary>
public abstract class LetterHost : JobHost
{
    protected static readonly Letter Ada = new("ada");
    protected static readonly Letter Bob = new("bob");
    protected static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    protected ConcurrentQueue<(string To, QuorateJobContext Context)> Attempts { get; } = new();
    protected string[] Sent => [.. Attempts.Select(static attempt => attempt.To)];
    protected QuorateWorkQueue<byte[]> Queue => Client.GetWorkQueue<byte[]>("jobs:once:Letter");

    protected Task<IHost> StartSenderAsync(
        Action<QuorateOneOffJobOptions>? configure = null,
        Action<IServiceCollection>? add = null,
        string? servers = null,
        TimeProvider? clock = null
    ) =>
        StartHostAsync(
            builder =>
            {
                AddSender(builder.Services, configure);
                add?.Invoke(builder.Services);
            },
            clock,
            servers
        );

    protected IServiceCollection AddSender(IServiceCollection services, Action<QuorateOneOffJobOptions>? configure = null) =>
        services.AddSingleton(this).AddQuorateJob<Sender, Letter>(configure);

    /// <summary>Waits until only the few entries remain that do not depend on the number of jobs, or that expire.</summary>
    protected Task WaitUntilNothingIsLeftAsync(QuorateClient? client = null) =>
        Wait.UntilAsync(
            async () =>
            {
                string[] kept = [":one-off", ":runs", ":instances", ":starts", ":failures", ":recent-ids", ":counts:use-reserve"];
                var all = await (client ?? Client).ListPrimitivesAsync("jobs").ToListAsync();
                return all.All(one => one.Count == 0 || one.Kind == QuoratePrimitiveKind.Lock || kept.Any(one.Name.EndsWith))
                    && (await new QuorateJobs(client ?? Client).ListAllAsync()).All(static job => job is { Pending: 0, DeadLetters: 0 });
            },
            "the jobs are gone"
        );

    private sealed class Sender(LetterHost test) : IQuorateJob<Letter>
    {
        public Task RunAsync(Letter arguments, QuorateJobContext context, CancellationToken cancellationToken)
        {
            var work = test.Work;
            test.Attempts.Enqueue((arguments.To, context));
            return work(context, cancellationToken);
        }
    }
}
