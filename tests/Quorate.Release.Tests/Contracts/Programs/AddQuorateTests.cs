using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.Release.Tests.Contracts.Programs;

public class AddQuorateTests
{
    /// <summary>Also checks that each of these programs compiles.</summary>
    [Fact]
    public async Task AddQuorate_adds_the_same_member_from_either_namespace()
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
