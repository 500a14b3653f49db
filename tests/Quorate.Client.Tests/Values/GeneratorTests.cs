using System.Text.Json;
using Quorate.TestKit.Values;

namespace Quorate.Client.Tests.Values;

[Trait("Tier", "Slow")]
public class GeneratorTests
{
    [Fact, Trait("Tier", "Full")]
    public void Both_releases_of_a_generated_type_observe_the_same_data_alike()
    {
        Assert.All(TypeGenerator.Generate(150, MemberKind.Objects), change => Assert.DoesNotContain("Exception", change.Expected));
        var changes = TypeGenerator.Generate(90, MemberKind.PlainData);
        Assert.All(
            changes.Where(one => one.Change is Change.None or Change.AddOptional or Change.AddRequired or Change.Remove or Change.Reorder),
            change =>
                Assert.Equal(
                    change.Expected,
                    TypeChange.Observe(JsonSerializer.Deserialize(JsonSerializer.Serialize(change.CreateValue()), change.After)!)
                )
        );
    }
}
