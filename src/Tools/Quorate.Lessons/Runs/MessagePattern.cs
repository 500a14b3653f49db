namespace Quorate.Lessons.Runs;

/// <summary>Selects messages by their ends, and optionally by their type and label: <c>n1-&gt;n2,n3 Accept</c>.</summary>
internal sealed record MessagePattern(Participant[] From, Participant[] To, string? Type, string Label)
{
    public static MessagePattern Read(Cluster cluster, Words words) =>
        words.Next().Split("->") is [var from, var to]
            ? new MessagePattern(cluster.FindAll(from), cluster.FindAll(to), words.AtEnd ? null : words.Next(), words.Rest())
            : throw words.Malformed();

    public bool Matches(MessageView message) =>
        From.Any(p => p.Name == message.From)
        && To.Any(p => p.Name == message.To)
        && (Type ?? message.Content.Type) == message.Content.Type
        && message.Content.Label.Contains(Label, StringComparison.Ordinal);
}
