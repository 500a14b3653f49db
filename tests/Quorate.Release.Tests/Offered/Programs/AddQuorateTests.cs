using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.Release.Tests.Offered.Programs;

public class AddQuorateTests
{
    /// <summary>That these programs compile is half of the test.</summary>
    [Fact]
    public async Task Every_using_adds_the_same_member()
    {
        Func<IServiceCollection, IServiceCollection>[] programs =
        [
            OldUsing.Add,
            UsualUsing.Add,
            BothUsings.Add,
            _ => BothUsings.AddToNew(),
        ];
        foreach (var services in programs.Select(add => add(new ServiceCollection())))
        {
            await using var provider = services.AddLogging().BuildServiceProvider();
            Assert.Equal(7, provider.GetRequiredService<IOptions<QuorateOptions>>().Value.Id);
            Assert.Equal(7, provider.GetRequiredService<Shell.QuorateMember>().Options.Id);
        }
    }
}
