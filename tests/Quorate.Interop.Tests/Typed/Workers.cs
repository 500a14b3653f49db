using System.Globalization;
using Quorate.Interop.Tests.Ground;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Between these moments a process was sure to hold a lock, by the machine's monotone clock.</summary>
internal sealed record Held(long Token, long From, long Until, bool WasLost);

/// <summary>Processes that hold locks (Worker/Program.cs), and what they say.</summary>
internal static class Workers
{
    public static void OneAtATime(List<Held> grants, int atLeast)
    {
        Assert.True(grants.Count >= atLeast, $"only {grants.Count} grants were seen");
        var inOrder = grants.OrderBy(g => g.Token).ToList();
        for (int i = 1; i < inOrder.Count; i++)
        {
            Assert.True(inOrder[i - 1].Token < inOrder[i].Token, "a token came twice");
            Assert.True(inOrder[i - 1].Until < inOrder[i].From, $"{inOrder[i - 1]} was sure of the lock when {inOrder[i]} got it");
        }
    }

    public static Child Start(string scratch, string name, string connection, string held, int millis)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "worker", "Quorate.Worker.dll");
        return new Child(Path.Combine(scratch, name), ["dotnet", program, connection, held, millis.ToString(CultureInfo.InvariantCulture)]);
    }

    public static List<long> Grants(Child worker) =>
        [.. Lines(worker, "got").Select(line => long.Parse(line[1], CultureInfo.InvariantCulture))];

    public static List<Held> Ends(Child worker) =>
        [
            .. Lines(worker, "held")
                .Select(line => new Held(
                    long.Parse(line[1], CultureInfo.InvariantCulture),
                    long.Parse(line[2], CultureInfo.InvariantCulture),
                    long.Parse(line[3], CultureInfo.InvariantCulture),
                    line[4] == "lost"
                )),
        ];

    /// <summary>Whole lines that begin with this word.</summary>
    public static IEnumerable<string[]> Lines(Child worker, string word)
    {
        string text = worker.OutText;
        return text[..(text.LastIndexOf('\n') + 1)].Split('\n').Select(line => line.Split(' ')).Where(line => line[0] == word);
    }

    public static void WaitFor(Func<bool> happens, string what)
    {
        for (var end = DateTime.UtcNow.AddSeconds(60); !happens(); Thread.Sleep(20))
            if (DateTime.UtcNow > end)
                throw new TimeoutException("waited in vain until " + what);
    }
}
