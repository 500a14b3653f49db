using Quorate.Primitives.Groups;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>Tests the bound on the epochs that the catalog keeps for the names of deleted groups (memory.md §5).</summary>
public sealed class CatalogEpochTests
{
    [Fact]
    public void The_names_of_deleted_groups_are_bounded_and_their_epochs_never_repeat()
    {
        var catalog = new TestCatalog();
        uint first = CreateAndDelete("a");
        for (int i = 0; i < 2 * CatalogRows.MaxEpochNames; i++)
            CreateAndDelete($"group{i}");
        Assert.InRange(catalog.Root.Watched.Count, 1, CatalogRows.MaxEpochNames + 2);
        Assert.True(CreateAndDelete("a") > first);

        uint CreateAndDelete(string name)
        {
            Assert.Equal("", catalog.Create(name, GroupRow.Gossip).Reason);
            uint epoch = catalog.Group(name).Epoch;
            catalog.Delete(name);
            return epoch;
        }
    }
}
