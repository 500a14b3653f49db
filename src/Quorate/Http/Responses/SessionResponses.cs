using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json.Serialization;
using Quorate.Client;
using static Quorate.Http.Responses.JsonLine;

namespace Quorate.Http.Responses;

/// <summary>A client's session in one partition.</summary>
/// <param name="ReleaseSeconds">How long the session's resources stay held if it is ended.</param>
/// <param name="Next">The parameter 'after' for the next page of resources.</param>
internal sealed record SessionJson(
    string Id,
    string Group,
    int Partition,
    int Member,
    double TimeoutSeconds,
    bool Revoked,
    string Protocol,
    string Client,
    string User,
    string Address,
    IReadOnlyList<SessionResourceJson> Resources,
    bool MoreResources,
    double? ReleaseSeconds = null,
    string? Next = null
) : ResponseJson
{
    public string? Application { get; init; }
    public int? Process { get; init; }

    /// <summary>An id that all sessions of one client share.</summary>
    public string? Instance { get; init; }

    /// <summary>Which of its member's secrets the client uses.</summary>
    [AllowedValues("current", "previous", "none", "unknown")]
    public string Credential { get; init; } = "unknown";

    public static SessionJson Of(QuorateSessionInfo session) =>
        new(
            session.Id,
            session.Group,
            session.Partition,
            session.Member,
            session.Timeout.TotalSeconds,
            session.IsRevoked,
            session.Protocol,
            session.ClientName,
            session.User,
            session.Address,
            [.. session.Resources.Select(SessionResourceJson.Of)],
            session.HasMoreResources
        )
        {
            Application = IfAny(session.Application),
            Process = IfAny(session.ProcessId),
            Credential = session.Credential,
            Instance = session.Instance == 0 ? null : session.Instance.ToString("x16", CultureInfo.InvariantCulture),
        };
}

/// <summary>Something that a session holds or waits for.</summary>
internal sealed record SessionResourceJson(string Kind, string Name, string? Key, bool Waiting, string? Token) : ResponseJson
{
    public static SessionResourceJson Of(QuorateSessionResource one) =>
        new(one.Kind, one.Name, IfAny(one.Key), one.IsWaiting, one.Token != 0 ? VersionOf(one.Token) : null);
}

internal sealed record SessionPageJson(IReadOnlyList<SessionJson> Sessions, string? Next) : ResponseJson;

/// <summary>A session or a lease that will end.</summary>
/// <param name="Session">The session's id, or null for a lease.</param>
internal sealed record RevocationJson([property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Session, double ReleaseSeconds)
    : ResponseJson
{
    public static RevocationJson Of(QuorateRevocation revocation) => new(revocation.SessionId, revocation.ReleaseDelay.TotalSeconds);
}

/// <summary>A holder that breaking a lock would affect.</summary>
/// <param name="Session">The session's id, or null for a lease.</param>
internal sealed record SessionHolderJson(
    string Name,
    string Token,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Session
) : ResponseJson
{
    public static SessionHolderJson Of(SessionHolder holder) => new(holder.Name, VersionOf(holder.Token), holder.SessionId);
}

internal sealed record SessionHoldersJson(IReadOnlyList<SessionHolderJson> Holders) : ResponseJson;

/// <summary>The caller, and the ways to sign in.</summary>
/// <param name="Notice">The reason for a restriction.</param>
internal sealed record IdentityJson(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? User,
    [property: AllowedValues("none", "open", "application", "operator", "user")] string Kind,
    bool MayAdminister,
    IReadOnlyList<string> Methods,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Notice
) : ResponseJson;

/// <summary>A token for the header Quorate-Token.</summary>
internal sealed record SignInJson(string Token, string Expires) : ResponseJson;
