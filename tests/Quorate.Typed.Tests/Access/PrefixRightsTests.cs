namespace Quorate.Typed.Tests.Access;

public class PrefixRightsTests
{
    [Fact]
    public void A_name_has_the_permissions_of_all_its_prefixes()
    {
        var random = new Random(1);
        for (int round = 0; round < 200; round++)
        {
            var granted = Enumerable.Range(0, round % 20).Select(_ => (Prefix: NewName(), Right: (Right)(1 << random.Next(5)))).ToArray();
            var index = new PrefixRights(granted);

            foreach (byte[] name in Enumerable.Range(0, 50).Select(_ => NewName()))
            {
                var matching = granted.Where(grant => name.AsSpan().StartsWith(grant.Prefix));
                Assert.Equal(matching.Aggregate(Right.None, static (all, grant) => all | grant.Right), index.Of(name));
            }
        }

        byte[] NewName() => random.GetItems("abc"u8, random.Next(5));
    }
}
