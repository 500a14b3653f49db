using Quorate.Runtime.History;
using Quorate.Storage;

namespace Quorate.Runtime.Tests;

/// <summary>Tests the hash of a log, and the indexes at which two histories can be compared (history.md §2).</summary>
public class LogHistoryTests
{
    [Fact]
    public void The_hash_and_its_encoding_never_change() => Assert.Equal(2277379721u, Crc32C.Of(Encode(Build(0, 1000, TermEvery(100)))));

    [Fact]
    public void Parts_of_one_log_never_conflict_whatever_their_origins_and_lengths()
    {
        var random = new Prng(1);
        for (int round = 0; round < 2_000; round++)
        {
            var log = TermEvery(2 + random.Below(40));
            var (a, b) = (Part(), Part());
            Assert.Equal(0, a.CompareWith(b).ConflictAt);
            Assert.Equal(0, Decode(Encode(a, withLandmarks: false))!.CompareWith(Decode(Encode(b))!).ConflictAt);

            LogHistory Part()
            {
                long origin = random.Chance(0.3) ? 0 : random.Below(300);
                return Build(origin, origin + random.Below(400), log);
            }
        }
    }

    [Theory, InlineData(0, 0), InlineData(0, 900), InlineData(17, 998)]
    public void One_different_entry_is_a_conflict_also_between_different_origins(long origin, long otherOrigin)
    {
        var log = TermEvery(100);
        var other = Build(otherOrigin, 1003, i => i == 1002 ? (EntryKind.Command, 7) : log(i));
        Assert.Equal(1002, Build(origin, 1003, log).CompareWith(other).ConflictAt);
    }

    [Theory, InlineData(LogHistory.MaxLandmarks / 2 - 1, true), InlineData(LogHistory.MaxLandmarks / 2, false)]
    public void A_replica_that_is_far_behind_is_compared_while_the_landmarks_reach_back_to_it(int laterTerms, bool isFound)
    {
        var log = TermEvery(100);
        var behind = Build(0, 1003, i => i == 1002 ? (EntryKind.Command, 7) : log(i));
        var ahead = Build(0, 1099 + laterTerms * 100, log);
        Assert.Equal(isFound ? 1002 : 0, ahead.CompareWith(behind).ConflictAt);
    }

    [Fact]
    public void A_term_that_only_one_history_has_is_a_conflict() =>
        Assert.Equal(1001, Build(0, 5000, TermEvery(1000)).CompareWith(Build(0, 1003, TermEvery(10_000))).ConflictAt);

    [Fact]
    public void A_history_with_all_marks_fits_into_a_snapshot_and_continues_after_it_is_read()
    {
        var log = TermEvery(3);
        byte[] bytes = Encode(Build(0, 1000, log));
        Assert.InRange(bytes.Length + 64 * sizeof(ulong), LogHistory.MaxLandmarks * 16, SnapshotFormat.MaxTrailerBytes);
        Assert.Equal(Encode(Build(0, 1100, log)), Encode(Extend(Decode(bytes)!, 1100, log)));
        for (int length = 0; length < bytes.Length; length++)
            Assert.Null(Decode(bytes[..length]));
    }

    private static Func<long, (EntryKind, ulong)> TermEvery(long entries) =>
        i => (i % entries == 1 ? EntryKind.TermOpened : EntryKind.Command, (ulong)i * 31);

    private static LogHistory Build(long origin, long last, Func<long, (EntryKind, ulong)> log) => Extend(new(origin, 1), last, log);

    private static LogHistory Extend(LogHistory history, long last, Func<long, (EntryKind, ulong)> log)
    {
        while (history.Index < last)
        {
            var (kind, content) = log(history.Index + 1);
            history.Add(1, kind, content);
        }
        return history;
    }

    private static byte[] Encode(LogHistory history, bool withLandmarks = true)
    {
        var w = new ByteWriter();
        history.Write(w, withLandmarks);
        return w.Written.ToArray();
    }

    private static LogHistory? Decode(byte[] bytes)
    {
        var r = new ByteReader(bytes);
        return LogHistory.Read(ref r);
    }
}
