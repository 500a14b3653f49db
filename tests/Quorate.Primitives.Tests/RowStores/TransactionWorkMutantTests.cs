#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Primitives.Tests.RowStores;

[Trait("Category", "Mutants")]
public class TransactionWorkMutantTests
{
    [Fact]
    public void A_test_finds_unbounded_work_on_released_locks() =>
        PlantedBug.AssertFails(
            Mutant.ReleasedLocksUncounted,
            static () => new TransactionWorkTests().Clearing_a_map_right_after_a_transaction_is_bounded_and_makes_progress(),
            static e => e is InRangeException
        );
}
#endif
