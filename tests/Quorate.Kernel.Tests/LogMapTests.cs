namespace Quorate.Kernel.Tests;

public class LogMapTests
{
    /// <summary>Applies thousands of random operations to a map and to a list, and compares them after each one.</summary>
    [Fact]
    public void A_log_map_agrees_with_a_plain_list()
    {
        for (ulong seed = 0; seed < Amounts.Of(50, 200); seed++)
        {
            var random = new Prng(seed);
            var map = new LogMap();
            var model = new List<(ulong Term, int Bytes)>();
            long begin = 0;
            ulong beginTerm = 0,
                term = 1;
            for (int step = 0; step < 150; step++)
            {
                switch (random.Below(11))
                {
                    case 0:
                        term += (ulong)random.Below(3);
                        break;
                    case 1:
                        long cut = begin + random.Below(model.Count + 1);
                        map.TruncateAfter(cut);
                        model.RemoveRange((int)(cut - begin), model.Count - (int)(cut - begin));
                        break;
                    case 2:
                        long to = begin + random.Below(model.Count + 1);
                        map.BeginAt(to);
                        if (to > begin)
                            beginTerm = model[(int)(to - begin) - 1].Term;
                        model.RemoveRange(0, (int)(to - begin));
                        begin = to;
                        break;
                    case 3 when model.Count > 0:
                        int first = (int)random.Below(model.Count),
                            last = first + (int)random.Below(Math.Min(5, model.Count - first));
                        ulong stamp = 1 + (ulong)random.Below((long)term + 2);
                        map.Stamp(begin + 1 + first, begin + 1 + last, stamp);
                        for (int i = first; i <= last; i++)
                            model[i] = (stamp, model[i].Bytes);
                        break;
                    case 4 when model.Count > 0:
                        int place = (int)random.Below(model.Count);
                        model[place] = (
                            1 + (ulong)random.Below((long)term + 2),
                            (int)random.Below(seed % 20 == 0 ? Limits.MaxEntryBytes : 50)
                        );
                        map.Put(begin + 1 + place, model[place].Term, model[place].Bytes);
                        break;
                    case 5 when random.Chance(0.2):
                        beginTerm = 99;
                        map.BeginAt(begin, beginTerm);
                        break;
                    default:
                        // Some seeds fill many pages.
                        for (long many = seed % 10 == 0 ? 1 + random.Below(700) : 1; many > 0; many--)
                        {
                            int bytes = (int)random.Below(seed % 20 == 0 ? Limits.MaxEntryBytes : 50);
                            map.Append(term, bytes);
                            model.Add((term, bytes));
                        }
                        break;
                }
                if (random.Chance(0.1))
                    map = map.Copy();
                AssertSame(map, model, begin, beginTerm, ref random);
            }
        }
    }

    private static void AssertSame(LogMap map, List<(ulong Term, int Bytes)> model, long begin, ulong beginTerm, ref Prng random)
    {
        Assert.Equal((begin, begin + model.Count), (map.BeginIndex, map.Last));
        Assert.Equal(model.Count == 0 ? beginTerm : model[^1].Term, map.LastTerm);
        for (int i = 0; i < model.Count; i++)
        {
            // This runs millions of times, and Assert.Equal is slow.
            long index = begin + 1 + i;
            if (!map.TryTermOf(index, out ulong term) || term != model[i].Term || map.BytesOf(index, index) != model[i].Bytes)
                Assert.Fail($"Entry {index} has term {term} and {map.BytesOf(index, index)} bytes, but the list has {model[i]}.");
        }
        Assert.True(map.TryTermOf(begin, out ulong boundary));
        Assert.Equal(beginTerm, boundary);
        Assert.False(map.TryTermOf(begin - 1, out _));
        Assert.False(map.TryTermOf(map.Last + 1, out _));
        if (model.Count == 0)
            return;
        int from = (int)random.Below(model.Count),
            end = from;
        while (end + 1 < model.Count && model[end + 1].Term == model[from].Term)
            end++;
        Assert.Equal(begin + 1 + end, map.LastOfTermAt(begin + 1 + from));
        for (int i = 1; i < map.Runs.Length; i++)
            Assert.NotEqual(map.Runs[i - 1].Term, map.Runs[i].Term);
        long limit = random.Below(200),
            sum = 0;
        int last = from;
        for (int i = from; i < model.Count && (sum += model[i].Bytes) <= limit; i++)
            last = i;
        Assert.Equal(begin + 1 + last, map.LastWithin(begin + 1 + from, limit));
        ulong most = model[from].Term;
        int at = model.FindLastIndex(Math.Min(from, model.Count - 1), e => e.Term <= most);
        Assert.Equal(begin + 1 + at, map.LastAtMost(begin + 1 + from, most));
    }
}
