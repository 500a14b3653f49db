#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>A planted bug must fail the test that passes with the real code.</summary>
[Trait("Category", "Mutants")]
public class FuzzMutantTests
{
    [Fact]
    public void Trusting_the_serving_time_of_a_byzantine_member_ends_sessions_early()
    {
        Mutants.Planted = Mutant.PbftServingTimeTrusted;
        try
        {
            Assert.Throws<NotNullException>(() => new LinkFuzzTests().With_pbft_one_member_cannot_change_when_sessions_expire(3L << 61));
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
