namespace Quorate.Storage.Tests;

/// <summary>Deletes or shortens files whose loss the rest of the store does not show by itself (storage.md §2.6).</summary>
[Trait("Platform", "Linux")]
public class LostFileTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void A_journal_that_ends_before_the_position_in_the_history_file_is_refused(bool isDeleted)
    {
        using var member = Open();
        for (int index = 1; member.Store.Journal.Segments.Ring < 2 || index < 25; index++)
            Append(member, index);
        var head = member.Store.Journal.Ring.Head;
        member.Store.History.Save();
        member.Settle();
        member.Kill();

        if (isDeleted)
            member.Disk.Delete(head.Path);
        else
            Truncate(member, head.Path, head.Used - 4 * Limits.BlockBytes);

        Assert.Contains(member.Folder, Assert.Throws<StorageRefusal>(member.Open).Message);
        member.Options = member.Options with { AcceptsOlderJournal = true };
        Assert.InRange(member.Open().Journal.Partition(0).Map.Last, 1, long.MaxValue);
    }

    [Theory, InlineData(0), InlineData(2 * Limits.BlockBytes), InlineData(5 * Limits.BlockBytes + 1)]
    public void A_segment_that_is_shorter_than_any_valid_one_is_refused(int length)
    {
        using var member = Open();
        for (int index = 1; index < 5; index++)
            Append(member, index);
        string head = member.Store.Journal.Ring.Head.Path;
        member.Kill();

        Truncate(member, head, length);

        Assert.Contains(head, Assert.Throws<StorageRefusal>(member.Open).Message);
    }

    [Fact]
    public void A_power_failure_at_level_mapped_never_damages_the_identity()
    {
        for (ulong seed = 0; seed < 200; seed++)
        {
            using var member = new TestMember(StorageLevel.Mapped, simulated: true, seed);
            ulong directory = member.Open().Identity.Directory;
            Append(member, 1);

            member.Sim!.Crash();

            Assert.True(member.Open().Fresh);
            Assert.NotEqual(directory, member.Store.Identity.Directory);
        }
    }

    private static TestMember Open()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        return member;
    }

    private static void Append(TestMember member, int index)
    {
        member.Append(index, 1, "entry");
        member.Settle();
    }

    private static void Truncate(TestMember member, string path, int length)
    {
        using var file = member.Disk.Open(path, create: false);
        file.Truncate(length);
    }
}
