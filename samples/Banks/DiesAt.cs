using System.Diagnostics;
using Quorate;

namespace Banks;

/// <summary>Demonstrates recovery by killing this process, as kill -9 does, at a given step of a commit.</summary>
internal sealed class DiesAt(string step, ICommitResource resource) : ICommitResource
{
    public static readonly string[] Steps = ["before-prepare", "after-prepare", "before-commit", "after-commit"];

    /// <param name="step">One of <see cref="Steps"/>, or null to never kill the process.</param>
    /// <param name="resource">The database.</param>
    public static ICommitResource Step(string? step, ICommitResource resource) =>
        step is null ? resource
        : Steps.Contains(step) ? new DiesAt(step, resource)
        : throw new ArgumentException($"--dies must be one of {string.Join(", ", Steps)}");

    public Task<CommitVote> PrepareAsync(string transaction, CancellationToken cancellationToken) =>
        PassAsync("prepare", () => resource.PrepareAsync(transaction, cancellationToken));

    public Task CommitAsync(string transaction, CancellationToken cancellationToken) => PassAsync("commit", async () =>
        {
            await resource.CommitAsync(transaction, cancellationToken);
            return true;
        });

    public Task<bool> AbortAsync(string transaction, CancellationToken cancellationToken) =>
        resource.AbortAsync(transaction, cancellationToken);

    public Task<IReadOnlyCollection<string>> FindPreparedAsync(CancellationToken cancellationToken) =>
        resource.FindPreparedAsync(cancellationToken);

    private async Task<T> PassAsync<T>(string what, Func<Task<T>> call)
    {
        if (step == "before-" + what)
            Die();
        var answer = await call();
        if (step == "after-" + what)
            Die();
        return answer;
    }

    private static void Die()
    {
        using var self = Process.GetCurrentProcess();
        self.Kill();
        self.WaitForExit();
    }
}
