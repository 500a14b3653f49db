using System.Threading.RateLimiting;

namespace Quorate.AspNetCore;

/// <summary>The result of a request for tokens. Tokens are used up, so disposing it returns nothing.</summary>
/// <param name="retryAfter">When the bucket will have enough tokens, if that is known.</param>
internal sealed class SharedLease(TimeSpan? retryAfter, bool isAcquired = false) : RateLimitLease
{
    public static readonly SharedLease Granted = new(null, isAcquired: true);

    public override bool IsAcquired => isAcquired;

    public override IEnumerable<string> MetadataNames => retryAfter is null ? [] : [MetadataName.RetryAfter.Name];

    public override bool TryGetMetadata(string metadataName, out object? metadata)
    {
        metadata = metadataName == MetadataName.RetryAfter.Name ? retryAfter : null;
        return metadata is not null;
    }
}
