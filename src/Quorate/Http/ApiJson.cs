using System.Text.Json.Serialization;

namespace Quorate.Http;

/// <summary>The body of an HTTP error response.</summary>
/// <param name="Leader">The leader's ID, or 0 if it is unknown.</param>
/// <param name="LeaderHttp">The leader's HTTP address, if the request must go to the leader and the address is known.</param>
/// <param name="KeyFile">The path of the <see cref="OperatorKey"/> on the member's machine, or null if no key is requested.</param>
/// <param name="ChangeFailure">The name of a <see cref="Quorate.ChangeFailure"/>, or null for any other error.</param>
internal sealed record ApiError(string Error, int Leader, string LeaderHttp = "", string? KeyFile = null, string? ChangeFailure = null)
{
    public static ApiError Of(QuorateException error) => new(error.Message, 0, ChangeFailure: error.ChangeFailure?.ToString());
}

/// <summary>Source-generated JSON serialization for the HTTP API, so that <c>quorate status</c> needs no reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.Never
)]
[JsonSerializable(typeof(MemberStatus))]
[JsonSerializable(typeof(ApiError))]
[JsonSerializable(typeof(IReadOnlyList<PeerView>))]
internal sealed partial class ApiJson : JsonSerializerContext;
