using System.Text.Json;
using Quorate.Lessons.Adapters;
using Quorate.Lessons.Applications;
using Quorate.Lessons.Course;
using Quorate.Lessons.Gossip;
using Quorate.Lessons.Playback;
using Quorate.Lessons.Runs;
using Quorate.Lessons.Sessions;

namespace Quorate.Lessons;

/// <summary>Produces the JSON that the page shows: the course, a lesson with its frames, and the frames of a reader's script.</summary>
/// <remarks>It is not thread-safe.</remarks>
/// <param name="planted">The replayer of the planted build, or null if that is not installed.</param>
internal sealed class LessonPlayer(Func<string, int, string>? planted)
{
    private readonly Replayer _shipped = new(Protocols);

    public static IReadOnlyList<ProtocolKind> Protocols { get; } =
    [
        .. CoreProtocols.All,
        new("servers", static (c, h) => new BeginnerRaftAdapter(c, h).AddParticipants(), DecidedLog.Invariant, "ElectionSafety")
        {
            MinMembers = 1,
        },
        new("sessions", SessionSimulation.AddAll) { MinMembers = 3, MaxMembers = 3 },
        .. ApplicationProtocols.All,
        new("gossip", ConvergentReplica.AddAll),
        new("swim", SwimPeerParticipant.AddAll, "OnlySelfRaises") { DefaultMembers = 4 },
        new("zookeeper", ZooKeeperAdapter.AddAll)
        {
            MinMembers = 3,
            MaxMembers = 3,
            IsInteractive = false,
        },
    ];

    /// <summary>Returns the list of lessons and protocols, and the texts of the interface.</summary>
    public static string CourseJson(string version) =>
        Serialize(
            new
            {
                Version = version,
                Lessons = Curriculum.Lessons.Select(static lesson => new
                {
                    lesson.Name,
                    lesson.Number,
                    lesson.Topic,
                    lesson.Title,
                }),
                Protocols,
                Texts = PageTexts.All,
            }
        );

    /// <summary>Returns a lesson with the frames of each scene, without and with its planted bug.</summary>
    public string LessonJson(Lesson lesson) =>
        Serialize(
            new
            {
                lesson.Name,
                lesson.Number,
                lesson.Topic,
                lesson.Title,
                lesson.Rule,
                lesson.RuleSource,
                lesson.Code,
                Scenes = lesson.Scenes.Select(scene => new
                {
                    scene.Title,
                    scene.Header,
                    scene.Bug,
                    scene.Steps,
                    Intact = Parse(ReplayJson(scene.ScriptFor(withBug: false))),
                    Broken = scene.Bug is null ? (JsonElement?)null : Parse(ReplayJson(scene.ScriptFor(withBug: true))),
                }),
            }
        );

    /// <summary>Runs a script, in the planted build if that has its protocol, because only that build reports which rules apply.</summary>
    public string ReplayJson(string script, int first = 0) =>
        planted is not null && CoreProtocols.All.Any(protocol => script.StartsWith(protocol.Name + ' ', StringComparison.Ordinal))
            ? planted(script, first)
            : _shipped.ReplayToJson(script, first);

    private static string Serialize<T>(T value) => JsonSerializer.Serialize(value, Replayer.Json);

    private static JsonElement Parse(string json) => JsonSerializer.Deserialize<JsonElement>(json);
}
