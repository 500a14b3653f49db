namespace Quorate.Integrations.Tests.Jobs.OneOff;

/// <summary>Races drawn calls with the starts of their jobs. Nothing fails, so no arguments may run twice, and the last ones must run.</summary>
[Trait("Tier", "Slow")]
public sealed class ReplacementSearch : LetterHost
{
    [Fact]
    public async Task Each_replacement_runs_at_most_once_and_the_last_one_runs()
    {
        await StartSenderAsync();
        await StartSenderAsync();
        int seeds = (int)Amounts.Seeds(200, 4000);

        await Parallel.ForAsync(0, seeds, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (seed, _) => await RaceAsync(seed));

        await WaitUntilNothingIsLeftAsync();
        Assert.Empty(Sent.CountBy(static to => to).Where(static one => one.Value > 1).Select(static one => one.Key).ToList());
        Assert.Equal(seeds, Sent.Count(static to => to.EndsWith("last")));
    }

    private async Task RaceAsync(int seed)
    {
        var (random, id) = (new Random(seed), $"seed {seed}");
        for (int left = random.Next(1, 5); left > 0; left--)
        {
            var letter = new Letter($"{id}, call {left}");
            await (
                random.Next(6) switch
                {
                    0 => Jobs.StopAsync(id),
                    1 => Jobs.CancelAsync(id),
                    2 or 3 => Jobs.TryEnqueueAsync(id, letter),
                    _ => Jobs.ReplaceAsync(id, letter),
                }
            );
            for (int reads = random.Next(8); reads > 0; reads--)
                await Queue.CountAsync(); // pauses in step with the workers, on a machine of any speed
        }
        await Jobs.ReplaceAsync(id, new Letter($"{id}, last"));
    }
}
