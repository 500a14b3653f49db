using System.Text;
using Quorate.Lessons.Adapters;
using Quorate.Lessons.Runs;
using Quorate.Simulation.Served;

namespace Quorate.Lessons.Sessions;

/// <summary>Shows a complete simulated member, with the names that its copy of the directory contains.</summary>
internal sealed class SessionServer(SessionSimulation simulation, string name) : Participant(name)
{
    public override bool IsUp => Member.Alive;
    public override bool CanPropose => false;
    public override long NextWake => simulation.NextTick;
    public override (string Key, long Deadline) Timer => ("timer", Instant.Never);

    private SimMember Member => simulation.Simulation.MemberOf(Name);

    public override void Start()
    {
        if (!IsUp)
            simulation.Do($"start {Name}");
    }

    public override void Crash() => simulation.Do($"kill {Name}");

    public override void Wake() => simulation.CatchUp();

    public override MemberState Describe()
    {
        if (!IsUp)
            return new("down", Tone.Neutral, [], []);
        if (Member.Member.Host is null || !Member.Member.Sessions.Serving)
            return new("looking", Tone.Warning, [], []);
        Field[] fields =
        [
            (SessionSimulation.Directory, string.Join(", ", Children().Order(StringComparer.Ordinal).DefaultIfEmpty(Field.None))),
        ];
        return simulation.Simulation.Leads(Member) ? new("leading", Tone.Accent, fields, []) : new("following", Tone.Neutral, fields, []);
    }

    private IEnumerable<string> Children()
    {
        var tree = Member.Machine.Tree;
        int directory = tree.Find(Encoding.UTF8.GetBytes(SessionSimulation.Directory));
        for (int child = tree.FirstChild(directory); child != 0; child = tree.NextSibling(child))
            yield return LogCells.TextOf(tree.Name(child));
    }
}
