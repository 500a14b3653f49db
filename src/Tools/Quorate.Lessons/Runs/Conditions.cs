namespace Quorate.Lessons.Runs;

/// <summary>Evaluates the conditions of <c>expect</c> and <c>until</c> on a run's frames (docs/internals/design/lessons.md §2).</summary>
internal static class Conditions
{
    /// <summary>Returns what was found if the condition is false, or null if it is true.</summary>
    public static string? FindMismatch(Run run, string condition)
    {
        var words = new Words(condition);
        var frame = run.Frames[^1];
        switch (words.Next())
        {
            case "violated":
                string[] names = [.. frame.Violations.Select(static v => v.Name)];
                return words.Rest() is var name && (name == "none" ? names.Length == 0 : names.Contains(name)) ? null : Join(names);
            case "decided":
                return Compare(Join(frame.Decided.Select(static cell => cell.Value)), words.Rest());
            case "sent":
                string count = words.Next();
                var pattern = MessagePattern.Read(run.Cluster, words);
                int sent = run.Frames.Sum(f => f.Sent.Count(pattern.Matches));
                return count == "some" && sent > 0 ? null : Compare($"{sent}", count);
            case "event":
                string wanted = words.Rest();
                return run.Frames.SelectMany(static f => f.Events).Any(e => $"{e.Key} {string.Join(' ', e.Arguments)}" == wanted)
                    ? null
                    : "no such event";
            case var members:
                string key = words.Next();
                string value = words.Rest();
                return run
                    .Cluster.FindAll(members)
                    .Select(p => Compare(ValueOf(frame.Members.First(m => m.Name == p.Name).State, key), value))
                    .FirstOrDefault(static found => found is not null);
        }
    }

    private static string ValueOf(MemberState member, string key) =>
        key switch
        {
            "role" => member.Role,
            "log" => Join(member.Log.Select(static cell => cell.Term)),
            "values" => Join(member.Log.Select(static cell => cell.Value)),
            _ => Join(member.Fields.Where(field => field.Key == key).Select(static field => field.Value)),
        };

    private static string Join(IEnumerable<string> values) => string.Join(',', values.DefaultIfEmpty("none"));

    private static string? Compare(string found, string wanted) => found == wanted ? null : found;
}
