#if NET10_0_OR_GREATER
using Microsoft.Extensions.Configuration;

namespace Quorate.TestKit.Application;

[QuorateJobName("Letter")]
internal sealed record Letter(string To) : IQuorateJobArguments;

/// <summary>A one-off job that takes as many milliseconds as the setting "letters" specifies.</summary>
internal sealed class LetterPrinter(IConfiguration settings) : IQuorateJob<Letter>
{
    public async Task RunAsync(Letter arguments, QuorateJobContext context, CancellationToken cancellationToken)
    {
        new Announcement($"began {arguments.To}").Print();
        await Task.Delay(settings.GetValue<int>("letters"), cancellationToken);
        new Announcement($"finished {arguments.To}").Print();
    }
}
#endif
