using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Adapters;

/// <summary>Names the roles that Raft and Multi-Paxos share.</summary>
internal static class Roles
{
    public static (string Role, Tone Tone, Field[] Fields) Describe(Role role, params Field[] fields) =>
        role switch
        {
            Role.Leader => ("leader", Tone.Accent, fields),
            Role.Candidate => ("candidate", Tone.Warning, fields),
            Role.PreCandidate => ("preCandidate", Tone.Warning, fields),
            _ => ("follower", Tone.Neutral, fields),
        };

    /// <summary>Returns the label of a reply to a request for a vote.</summary>
    public static string Mark(bool granted) => granted ? "✓" : "✗";
}
