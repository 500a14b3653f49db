using System.Reflection;
using Quorate.TestKit.Values;

namespace Quorate.Client.Tests.Values;

/// <summary>Runs generated cases on one member, each with its own client, so that each has its own reports.</summary>
internal static class SearchClients
{
    /// <summary>Runs a generic method for each case, with and without the strict level, and lists the cases that fail.</summary>
    /// <param name="method">A static method with two type parameters, and with the case and the client as its parameters.</param>
    public static async Task JudgeAsync(string address, IEnumerable<TypeChange> changes, Delegate method, Func<Type, Type> typeArgumentOf)
    {
        var failures = new System.Collections.Concurrent.ConcurrentBag<string>();
        var cases = changes.SelectMany(_ => Enum.GetValues<QuorateStrictLevel>(), (change, level) => (change, level)).ToList();
        await Parallel.ForEachAsync(cases, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (one, _) =>
        {
            await using var logged = new LoggedClient(address, one.level);
            var judge = method
                .Method.GetGenericMethodDefinition()
                .MakeGenericMethod(typeArgumentOf(one.change.Before), typeArgumentOf(one.change.After));
            if (
                await Record.ExceptionAsync(() =>
                    (Task)judge.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [one.change, logged], null)!
                ) is
                { } failure
            )
                failures.Add($"{one.change}, strict level {one.level}: {failure.Message.ReplaceLineEndings(" ")}");
        });
        Assert.True(failures.IsEmpty, $"{failures.Count} of {cases.Count} cases failed:\n{string.Join('\n', failures.Order())}");
    }

    public static bool IsStrict(this LoggedClient logged) => logged.Client.Context.Strict != QuorateStrictLevel.None;

    public static bool Names(this string reports, string cause) => reports.Contains(cause, StringComparison.OrdinalIgnoreCase);
}
